using System.Buffers.Binary;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Engine.Controller;

/// <summary>
/// Keeps a node and g0 in line. A node without a replica of g0 asks the others for a newer state, one after the other; the node where g0
/// is led sends all nodes each new state at once. A node that g0 does not know as it is has itself registered.
/// </summary>
/// <remarks>The sending makes it quick, the asking makes it sure. Rejected: Akka.Cluster's gossip, since serving must not wait for a membership that says
/// Up.</remarks>
/// <param name="newRequest">The id of a registration.</param>
internal sealed class MetaFollower(NodeRecord self, Queue<ClusterEffect> effects, MetaProposals proposals, Func<RequestId> newRequest)
{
    /// <summary>Every so many ticks a node asks any other node. If g0 has lost its majority, a node outside of it may
    /// have the newest state, and a recovery may have replaced the whole group.</summary>
    private const int TicksBetweenChecks = 7;

    private readonly MetaTurns turns = new();
    private long ticks;

    /// <summary>Asks for a state that is newer than <paramref name="known"/>.</summary>
    public static ReadOnlyMemory<byte> Question(MetaState? known)
    {
        var version = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(version, known?.Version ?? 0);
        return version;
    }

    /// <param name="known">The newest state that this node has.</param>
    public void Tick(MetaState? known, ClusterView view)
    {
        var next = turns.Next(known, view.There);

        // Also with a replica of g0 that hears of no leader: it may have been removed, and nobody tells it in g0's log.
        if (view.Local?.Leader is null && next is { } asked)
        {
            effects.Enqueue(new ClusterEffect.Tell(asked, ClusterMessageKind.AskState, Question(known)));
        }

        if (++ticks % TicksBetweenChecks == 0 && known is not null && view.There.Count > 0)
        {
            // A replica with a leader needs only the state of a later recovery.
            var gap = view.Local?.Leader is null ? 0 : RecoveryRecord.VersionGap / 2;
            var other = view.There[(int)(ticks / TicksBetweenChecks % view.There.Count)];
            var question = Question(known with { Version = known.Version + gap });
            effects.Enqueue(new ClusterEffect.Tell(other, ClusterMessageKind.AskState, question));
        }

        // A node that has been retired while it stops must not come back.
        if (view.Stopping.Contains(self.Name))
        {
            return;
        }

        // A read-only node first learns the feature level: an older program could not apply its registration.
        if (self.IsReadOnly && (known is null || Registration.ReadOnlyRefusal(known, self) is not null))
        {
            return;
        }

        if (known is null ? view.Local is null : Registration.IsDue(known, self) && !Registration.IsDrained(known, self))
        {
            proposals.Propose(new RegisterNode(newRequest(), self), view.Local, next);
        }
    }

    /// <summary>To be called where g0 is led, with each new state. Nodes with a replica of g0 get it as well: that one learns with the next heartbeat that the
    /// entry is committed, and until then a shard would stay frozen whose new group is led there. Those that were drained hear it for as long as they are
    /// there: nothing else tells them that they may go.</summary>
    public void Publish(MetaState state, ClusterView view)
    {
        ReadOnlyMemory<byte> bytes = default;
        var drained = state.Drained.Select(node => node.Name).Where(node => view.Known.Contains(node) && !state.Nodes.ContainsKey(node));
        foreach (var node in state.Nodes.Keys.Concat(drained).Where(node => node != self.Name))
        {
            bytes = bytes.IsEmpty ? MetaStateCodec.Encode(state) : bytes;
            effects.Enqueue(new ClusterEffect.Tell(node, ClusterMessageKind.State, bytes));
        }

        foreach (var client in view.Clients)
        {
            effects.Enqueue(new ClusterEffect.Tell(client, ClusterMessageKind.State, MetaStateCodec.Encode(OfClients(state))));
        }
    }

    /// <summary>Another node asks for a newer state.</summary>
    public void Answer(NodeName asker, ReadOnlyMemory<byte> question, MetaState? known, ClusterView view)
    {
        if (known is not null && known.Version > BinaryPrimitives.ReadInt64BigEndian(question.Span))
        {
            // A client's question can arrive while its link does not count as up, so it is not always among the
            // clients.
            var state = view.Known.Contains(asker) ? known : OfClients(known);
            effects.Enqueue(new ClusterEffect.Tell(asker, ClusterMessageKind.State, MetaStateCodec.Encode(state)));
        }
    }

    /// <summary>Without what is the nodes' affair. Clients may run an older program than the cluster, whose level does not wait for them: operations that it does not know it could not read.</summary>
    /// <remarks>Clients get no shard map while the cluster is restoring. So even those of a version that knows nothing
    /// of that restore wait, as they do for a cluster that is forming.</remarks>
    private static MetaState OfClients(MetaState state) =>
        (state.Origin.IsRestoring ? state with { Configurations = [], Planned = null, PlannedFor = null } : state) with
        {
            Operations = [],
            Drained = [],
            Retired = [],
            Pinned = [],
            Access = AccessRecord.None,
        };
}
