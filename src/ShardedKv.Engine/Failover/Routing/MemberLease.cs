using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Failover;

/// <summary>One member's side of its membership lease, which it renews with the <see cref="LeaseKeeper{TSender}"/>.
/// </summary>
/// <remarks>The member counts its lease from when it sent the renewal, and the keeper from when that arrived, so the
/// member stops first. A lease that has run out can be renewed as long as no verdict has followed.</remarks>
/// <param name="timeout">In milliseconds.</param>
/// <param name="unreachableAfter">In milliseconds.</param>
internal sealed class MemberLease(MemberId self, long timeout, long unreachableAfter)
{
    private readonly Queue<MemberNews> news = [];
    private readonly List<Verdict> unsettled = [];
    private MonotonicTime? validUntil;
    private MonotonicTime? lapsedAt;
    private int generation = 1;
    private long? known;
    private bool isDead;

    public WriterRevocations Revocations { get; } = new();

    /// <summary>To be published before any news is acted on.</summary>
    public MemberStanding Standing => new(self.Writer(generation), validUntil, Revocations.Unrevoked);

    /// <summary>The number of the last renewal.</summary>
    public long Sent { get; private set; }

    /// <summary>The number of the newest renewal that was granted. The member knows all verdicts before that one.
    /// </summary>
    public long Granted { get; private set; }

    private MemberSuspects Suspects => field ??= new(unreachableAfter, news);

    public bool TryNextNews([NotNullWhen(true)] out MemberNews? next) => news.TryDequeue(out next);

    /// <returns>Null if this member is dead.</returns>
    public RenewalMessage? Renew(IReadOnlyList<FellowMember> fellows, MonotonicTime now)
    {
        if (isDead)
        {
            return null;
        }

        unsettled.RemoveAll(verdict => !Revocations.IsPending(verdict.Member.Value));
        var isLenient = validUntil is null || now.Milliseconds - lapsedAt?.Milliseconds < FailoverTimes.Leniency;
        var renewal = new RenewalMessage
        {
            Member = self.Write(),
            Number = ++Sent,
            SentAtMs = now.Milliseconds,
            TimeoutMs = timeout,
            Settled = unsettled is [var oldest, ..] ? oldest.Number - 1 : known ?? 0,
            Suspects = { Suspects.Among(fellows, isLenient, now) },
        };
        if (known is { } newest)
        {
            renewal.Known = newest;
        }

        return renewal;
    }

    /// <summary>To be called often, and before each answer.</summary>
    public void Tick(Configuration configuration, MonotonicTime now)
    {
        if (now >= validUntil)
        {
            // Entities start anew if the lease comes back, and their predecessors' writes may still be on their way.
            Revocations.Add(self.Writer(generation++), configuration);
            validUntil = null;
            news.Enqueue(new MemberNews.Lapsed());
        }

        lapsedAt = validUntil is null && known is not null ? now : lapsedAt;
    }

    public void Answered(RenewalAnswerMessage answer, Configuration configuration, MonotonicTime now)
    {
        Tick(configuration, now);
        if (isDead || MemberId.Read(answer.Member) != self || answer.Number <= Granted)
        {
            return;
        }

        if (answer.IsDead)
        {
            (isDead, validUntil) = (true, null);
            news.Enqueue(new MemberNews.Dead(answer.Verdicts is [var own] ? Verdict.Of(own) : null));
            return;
        }

        var until = new MonotonicTime(answer.SentAtMs + FailoverTimes.Validity(timeout));
        if (until <= now)
        {
            return;
        }

        if (validUntil is null)
        {
            news.Enqueue(new MemberNews.Granted());
        }

        foreach (var verdict in answer.Verdicts.Select(Verdict.Of).Where(verdict => !(verdict.Number <= known)))
        {
            if (verdict.Number > answer.Settled)
            {
                Revocations.Add(verdict.Member.Value, configuration);
                unsettled.Add(verdict);
            }

            news.Enqueue(new MemberNews.Declared(verdict));
        }

        Suspects.HoldersAre(answer.Holders);
        (validUntil, known, Granted) = (until, answer.Newest, answer.Number);
    }
}
