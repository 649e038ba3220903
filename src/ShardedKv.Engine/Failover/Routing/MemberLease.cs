using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Failover;

/// <summary>
/// Tracks one member's membership lease, which the member renews with the <see cref="LeaseKeeper{TSender}"/>.
/// </summary>
/// <remarks>
/// The member counts its lease from when it sent the renewal, and the keeper from when the renewal arrived, so the
/// member always stops first. An expired lease can be renewed unless the member has been declared dead. Each expiry
/// starts a new writer generation and revokes the writes of the old one.
/// <para>The failover actor makes all calls, through <c>MemberWork</c>. After <see cref="Tick"/> or
/// <see cref="HandleAnswer"/> it publishes <see cref="State"/>, handles the events from <see cref="TryNextEvent"/>, and
/// sends the requests of <see cref="Revocations"/>.</para>
/// </remarks>
/// <param name="timeout">The lease timeout, in milliseconds.</param>
/// <param name="unreachableAfter">How long another member must be unreachable before it is reported as cut off, in
/// milliseconds.</param>
internal sealed class MemberLease(MemberId self, long timeout, long unreachableAfter)
{
    private readonly Queue<MemberLeaseEvent> events = [];
    private readonly List<Verdict> unsettled = [];
    private MonotonicTime? validUntil;
    private MonotonicTime? lapsedAt;
    private int generation = 1;
    private long? known;
    private bool isDead;

    public WriterRevocations Revocations { get; } = new();

    /// <summary>
    /// The current state of the lease. The caller must publish it before it handles any queued event.
    /// </summary>
    public MemberLeaseState State => new(self.Writer(generation), validUntil, Revocations.Unrevoked);

    /// <summary>The number of the last renewal.</summary>
    public long Sent { get; private set; }

    /// <summary>The number of the newest renewal that was granted. The member knows all verdicts before that one.
    /// </summary>
    public long Granted { get; private set; }

    private MemberSuspects Suspects => field ??= new(unreachableAfter, events);

    public bool TryNextEvent([NotNullWhen(true)] out MemberLeaseEvent? next) => events.TryDequeue(out next);

    /// <summary>Builds the next renewal to send to the keeper.</summary>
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
            Suspects = { Suspects.SelectSuspects(fellows, isLenient, now) },
        };
        if (known is { } newest)
        {
            renewal.Known = newest;
        }

        return renewal;
    }

    /// <summary>Checks whether the lease has expired. Call it often. <see cref="HandleAnswer"/> calls it too.</summary>
    public void Tick(Configuration configuration, MonotonicTime now)
    {
        if (now >= validUntil)
        {
            // If the lease is granted again, entities restart while the writes of their earlier instances may still be
            // in flight.
            Revocations.Add(self.Writer(generation++), configuration);
            validUntil = null;
            events.Enqueue(new MemberLeaseEvent.Lapsed());
        }

        lapsedAt = validUntil is null && known is not null ? now : lapsedAt;
    }

    public void HandleAnswer(RenewalAnswerMessage answer, Configuration configuration, MonotonicTime now)
    {
        Tick(configuration, now);
        if (isDead || MemberId.Read(answer.Member) != self || answer.Number <= Granted)
        {
            return;
        }

        if (answer.IsDead)
        {
            (isDead, validUntil) = (true, null);
            events.Enqueue(new MemberLeaseEvent.Dead(answer.Verdicts is [var own] ? Verdict.Of(own) : null));
            return;
        }

        var until = new MonotonicTime(answer.SentAtMs + FailoverTimes.Validity(timeout));
        if (until <= now)
        {
            return;
        }

        if (validUntil is null)
        {
            events.Enqueue(new MemberLeaseEvent.Granted());
        }

        foreach (var verdict in answer.Verdicts.Select(Verdict.Of).Where(verdict => !(verdict.Number <= known)))
        {
            if (verdict.Number > answer.Settled)
            {
                Revocations.Add(verdict.Member.Value, configuration);
                unsettled.Add(verdict);
            }

            events.Enqueue(new MemberLeaseEvent.Declared(verdict));
        }

        Suspects.SetHolders(answer.Holders);
        (validUntil, known, Granted) = (until, answer.Newest, answer.Number);
    }
}
