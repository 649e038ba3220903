using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Failover;

/// <summary>To the region: why it refuses requests for now; null if the member has its lease.</summary>
/// <param name="IsDead">The member will never have it again.</param>
internal sealed record LeaseIs(string? Lapse, bool IsDead = false)
    : IDeadLetterSuppression, INoSerializationVerificationNeeded
{
    public string? Refusal => IsDead ? $"{Lapse}; restart this process" : Lapse;
}

/// <summary>Carries out what this process's <see cref="MemberLease"/> decides. For the <see cref="FailoverActor"/>
/// alone.</summary>
/// <param name="actor">Gets the replies to revocations.</param>
/// <param name="send">Sends a renewal to the meta group.</param>
internal sealed class MemberWork(
    FailoverSettings settings, SystemMember member, NodeClock clock, IActorRef region, IActorRef actor,
    Action<RenewalMessage> send, ILoggingAdapter log)
{
    private const string Lapse =
        "this member could not renew its membership lease with the store's meta group (g0), and "
        + "serves nothing until it can. Check that it reaches a majority of the store's nodes";

    private readonly MemberLease _lease = new(
        member.Id, (long)settings.Timeout.TotalMilliseconds, (long)settings.UnreachableAfter.TotalMilliseconds);

    private readonly DistanceWarning _distance = new(
        TimeSpan.FromMilliseconds(FailoverTimes.RoundTripMax((long)settings.Timeout.TotalMilliseconds)));

    private readonly List<(long Renewal, RenewalWish Wish)> _wishes = [];

    // Null until the cluster can grant leases.
    private MetaState? _meta;
    private MonotonicTime _sentAt;

    /// <summary>Whether nothing needs a tick before the next renewal.</summary>
    public bool IsIdle => _meta is not null && _wishes.Count == 0
        && member.Standing is { Unrevoked.IsEmpty: true } standing
        && standing.IsValid(new(clock.Now.Milliseconds + (2 * FailoverTimes.RenewalInterval)));

    private Configuration Shards => _meta!.LastConfiguration();

    public void Update(MetaState meta)
    {
        if (!meta.Configurations.IsEmpty)
        {
            // There may be a new keeper, or a verdict to fetch.
            var isNews = meta.Verdicts.Version != _meta?.Verdicts.Version;
            _meta = meta;
            member.LastVerdict = meta.Verdicts.Latest.LastOrDefault()?.ToString();
            if (isNews)
            {
                Renew();
            }
        }
    }

    /// <param name="isRenewalDue">Whether the ticks come only once for each renewal.</param>
    public void Tick(bool isRenewalDue)
    {
        _wishes.RemoveAll(waiting => waiting.Wish.Granted.Task.IsCompleted);
        if (_meta is null)
        {
            return;
        }

        _lease.Tick(Shards, clock.Now);
        if (isRenewalDue || _wishes.Count > 0
            || clock.Now.Milliseconds - _sentAt.Milliseconds >= FailoverTimes.RenewalInterval)
        {
            Renew();
        }

        CarryOut();
    }

    public void CheckDistance(LinkMap links)
    {
        if (_distance.IsDue(links, clock.Now))
        {
            var roundTrip = (long)links.LongestRoundTrip.TotalMilliseconds;
            log.Warning(
                "Round trips between nodes take up to {0} ms, so this member may not renew its membership lease in "
                + "time. Raise sharded-kv.failover.timeout to {1}ms",
                roundTrip,
                FailoverTimes.TimeoutFor(roundTrip));
        }
    }

    public void Answered(RenewalAnswerMessage answer)
    {
        if (_meta is not null)
        {
            _lease.HandleAnswer(answer, Shards, clock.Now);
            CarryOut();
        }
    }

    /// <returns>False if the message is not for it.</returns>
    public bool Handle(object message)
    {
        switch (message)
        {
            case RenewalWish wish:
                _wishes.Add((_lease.Sent + 1, wish));
                if (_meta is not null && _lease.Granted == _lease.Sent)
                {
                    Renew();
                }

                return true;
            case TaggedReply { Tag: Revocation revocation } tagged:
                _lease.Revocations.HandleReply(revocation, tagged.Reply);
                member.Standing = _lease.State;
                return true;
            case RegionRestarted:
                _lease.Revocations.RouterRestarted();
                return true;
            default:
                return false;
        }
    }

    private void Renew()
    {
        _sentAt = clock.Now;
        if (!member.IsForeign && _lease.Renew(member.Fellows, _sentAt) is { } renewal)
        {
            send(renewal);
        }
    }

    private void CarryOut()
    {
        foreach (var downed in member.TakeDowned())
        {
            _lease.Revocations.Add(downed.Value, Shards);
        }

        var standing = member.Standing = _lease.State;
        while (_lease.TryNextEvent(out var news))
        {
            Tell(news);
        }

        if (!standing.IsValid(clock.Now))
        {
            return;
        }

        while (_lease.Revocations.Next() is { } next)
        {
            region.Tell(new TaggedRequest(next.Request, next) { Deadline = WriterRevocations.Deadline }, actor);
        }

        foreach (var (_, wish) in _wishes.Where(waiting => waiting.Renewal <= _lease.Granted))
        {
            wish.Granted.TrySetResult(standing.Writer);
        }
    }

    private void Tell(MemberLeaseEvent news)
    {
        switch (news)
        {
            case MemberLeaseEvent.Granted:
                region.Tell(new LeaseIs(Lapse: null));
                break;
            case MemberLeaseEvent.Lapsed:
                region.Tell(new LeaseIs(Lapse));
                member.Lose(Lapse);
                break;
            case MemberLeaseEvent.Declared declared:
                member.Declare(declared.Verdict.Member);
                break;
            case MemberLeaseEvent.Leaseless leaseless:
                log.Warning(
                    "Member {0} has no membership lease, so its entities could outlive a failover. Check that it calls "
                    + "WithShardedKvFailover, and reaches the store",
                    leaseless.Address);
                break;
            case MemberLeaseEvent.Dead dead:
                var reason = dead.Verdict is { } verdict
                    ? $"this member at {verdict}"
                    : $"this member was away for more than {VerdictRecord.VerdictsMax} verdicts, "
                        + "and may have been declared dead";
                region.Tell(new LeaseIs(reason, IsDead: true));
                member.Die(reason);
                break;
            default:
                throw new InvalidOperationException($"There is no case for {news}.");
        }
    }
}
