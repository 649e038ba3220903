using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Regions;

/// <summary>Serves the linearizable gets of all groups that this node leads from memory, and confirms its leadership
/// for them in <see cref="SharedRounds{TRead}"/>. It also answers other nodes' rounds. The class is
/// thread-safe.</summary>
/// <remarks>The region and the links call <see cref="TryTake"/> for each read, and <see cref="Flush"/> after a batch.
/// The value is read first, and its reply is held back until the leadership is confirmed. <see cref="Tick"/> hands a
/// read that is not confirmed in time to its replica.</remarks>
internal sealed class SharedReads(DirectReads direct, NodeClock clock) : ISharedReads
{
    private readonly Lock _gate = new();
    private readonly SharedRounds<WaitingRead> _rounds = new(Random.Shared.NextInt64(long.MaxValue / 2));

    public bool TryTake(GroupId group, in ReplicaRequest request, IActorRef origin, IActorRef replica)
    {
        if (!request.IsRead || direct.Routes is null
            || direct.PortOf(group) is not { } port
            || PendingReads<Caller>.Decode(request.Body) is not { } read
            || port.TryReadUnconfirmed(read) is not var (claim, reply))
        {
            return false;
        }

        lock (_gate)
        {
            var waiting = new WaitingRead(origin, replica, request, reply);
            return _rounds.TryAdd(claim, waiting, (reply as Found)?.Value.Length ?? 0, request.SenderTerm);
        }
    }

    /// <summary>The <see cref="ReplicaRequest.SenderTerm"/> for a read that this node sends now.</summary>
    public TermCheck? OwnTermIn(GroupId group) => direct.PortOf(group)?.CurrentTerm;

    public void Flush()
    {
        (long Round, List<TermCheck> Questions)? begun;
        List<WaitingRead>? ready;
        lock (_gate)
        {
            (begun, ready) = (_rounds.Begin(clock.Now), _rounds.TakeReady());
        }

        if (ready is not null)
        {
            SendReplies(ready);
        }

        if (begun is not var (round, questions))
        {
            return;
        }

        var links = default(Bundles<IActorRef, TermCheck>);
        foreach (var question in questions)
        {
            if (direct.PortOf(question.Group)?.Locations.LinkTo(question.Voter) is { } link)
            {
                links.Add(link, question);
            }
        }

        links.ForEach(round, static (round, link, checks) => link.Tell(new TermChecks(round, IsAnswer: false, checks)));
    }

    public void Receive(TermChecks received, IActorRef link)
    {
        if (!received.IsAnswer)
        {
            var agreed = received.Checks.FindAll(check => direct.PortOf(check.Group)?.Agrees(check) == true);
            link.Tell(new TermChecks(received.Round, IsAnswer: true, agreed));
            return;
        }

        List<WaitingRead> confirmed = [];
        lock (_gate)
        {
            _rounds.Answered(received.Round, received.Checks, confirmed);
        }

        Flush();
        SendReplies(confirmed);
    }

    public void Tick(LinkMap links)
    {
        List<WaitingRead> unconfirmed = [];
        lock (_gate)
        {
            _rounds.Links = links;
            _rounds.AbandonTimedOut(clock.Now, unconfirmed);
        }

        foreach (var reads in unconfirmed.GroupBy(read => (read.Origin, read.Replica), read => read.Request))
        {
            reads.Key.Replica.Tell(new Requests(reads.Key.Origin, [.. reads]));
        }

        Flush();
    }

    /// <summary>Sends the replies of confirmed reads to their callers.</summary>
    private static void SendReplies(List<WaitingRead> confirmed)
    {
        var callers = default(CallerReplies);
        foreach (var read in confirmed)
        {
            callers.Add(new Caller(read.Origin, read.Request.Correlation), read.Reply);
        }

        callers.Send();
    }

    private readonly record struct WaitingRead(
        IActorRef Origin, IActorRef Replica, ReplicaRequest Request, KvReply Reply);
}
