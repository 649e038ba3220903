using System.Buffers.Binary;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Engine.Controller;

/// <summary>Keeps a node's copy of g0's state current, and the node's registration in g0. The leader of g0 pushes each
/// new state to all nodes. A node that knows no leader of g0 also polls the others in rotation. A node whose record in
/// g0 is missing or outdated registers itself.</summary>
/// <remarks>Pushing makes updates fast, and polling makes them reliable. Akka.Cluster's gossip was rejected, because a
/// node must be able to serve before its member is Up.</remarks>
/// <param name="newRequest">Returns a new request ID for a registration.</param>
internal sealed class MetaFollower(
    NodeRecord self, Queue<ClusterEffect> effects, MetaProposals proposals, Func<RequestId> newRequest)
{
    /// <summary>The interval, in ticks, at which a node polls any other node. If g0 has lost its majority, a node
    /// outside of it may have the newest state, and a recovery may have replaced the whole group.</summary>
    private const int TicksBetweenChecks = 7;

    private readonly MetaNodeRotation targets = new();
    private long ticks;

    /// <summary>Encodes a request for a state that is newer than <paramref name="known"/>.</summary>
    public static ReadOnlyMemory<byte> Question(MetaState? known)
    {
        var version = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(version, known?.Version ?? 0);
        return version;
    }

    /// <summary>Polls for a newer state and registers this node, where either is due.</summary>
    /// <param name="known">The newest state that this node has.</param>
    public void Tick(MetaState? known, ClusterView view)
    {
        var next = targets.Next(known, view.Reachable);

        // A replica of g0 that knows no leader polls too. It may have been removed, which g0's log would not tell it.
        if (view.Local?.Leader is null && next is { } asked)
        {
            effects.Enqueue(new ClusterEffect.Tell(asked, ClusterMessageKind.AskState, Question(known)));
        }

        if (++ticks % TicksBetweenChecks == 0 && known is not null && view.Reachable.Count > 0)
        {
            // A replica with a leader needs only the state of a later recovery.
            var gap = view.Local?.Leader is null ? 0 : RecoveryRecord.VersionGap / 2;
            var other = view.Reachable[(int)(ticks / TicksBetweenChecks % view.Reachable.Count)];
            var question = Question(known with { Version = known.Version + gap });
            effects.Enqueue(new ClusterEffect.Tell(other, ClusterMessageKind.AskState, question));
        }

        // A node that has been retired while it stops must not come back.
        if (known is { IsBelowOldestLevel: false } && !view.Stopping.Contains(self.Name)
            && Registration.IsDue(known, self) && !Registration.IsDrained(known, self)
            && !(self.IsReadOnly && Registration.ReadOnlyRefusal(known, self) is not null))
        {
            proposals.Propose(new RegisterNode(newRequest(), self), view.Local, next);
        }
    }

    /// <summary>Sends a state to all other nodes and to the client nodes. The leader of g0 calls it for each new
    /// state.</summary>
    /// <remarks>Nodes with a replica of g0 get the state too. Their replica learns of the commit only with the next
    /// heartbeat, and until then a shard would stay frozen if its new group is led on that node. Drained nodes get the
    /// state while they have a link, because nothing else tells them that they may stop.</remarks>
    public void Publish(MetaState state, ClusterView view)
    {
        ReadOnlyMemory<byte> bytes = default;
        var drained = state.Drained.Select(node => node.Name)
            .Where(node => view.Known.Contains(node) && !state.Nodes.ContainsKey(node));
        foreach (var node in state.Nodes.Keys.Concat(drained).Where(node => node != self.Name))
        {
            bytes = bytes.IsEmpty ? MetaStateCodec.Encode(state) : bytes;
            effects.Enqueue(new ClusterEffect.Tell(node, ClusterMessageKind.State, bytes));
        }

        foreach (var client in view.Clients)
        {
            effects.Enqueue(
                new ClusterEffect.Tell(client, ClusterMessageKind.State, MetaStateCodec.Encode(ForClients(state))));
        }
    }

    /// <summary>Answers another node's poll if this node has a newer state.</summary>
    public void Answer(NodeName asker, ReadOnlyMemory<byte> question, MetaState? known, ClusterView view)
    {
        if (known is not null && known.Version > BinaryPrimitives.ReadInt64BigEndian(question.Span))
        {
            // A client's question can arrive while its link does not count as up, so it is not always among the
            // clients.
            var state = view.Known.Contains(asker) ? known : ForClients(known);
            effects.Enqueue(new ClusterEffect.Tell(asker, ClusterMessageKind.State, MetaStateCodec.Encode(state)));
        }
    }

    /// <summary>Strips the parts of the state that only nodes need. The feature level does not wait for client nodes,
    /// so a client may run an older release, which could not decode newer kinds of operations.</summary>
    /// <remarks>Clients get no shard map while the cluster restores at its start. So even a client whose release does
    /// not know such restores waits, as it does for a cluster that is forming.</remarks>
    private static MetaState ForClients(MetaState state) =>
        (state.Origin.IsAwaited ? state with { Configurations = [], Planned = null, PlannedFor = null } : state) with
        {
            Operations = [],
            Drained = [],
            Retired = [],
            Pinned = [],
            Access = AccessRecord.None,
        };
}
