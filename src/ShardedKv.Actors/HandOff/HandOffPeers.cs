using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Replicas;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Actors.HandOff;

/// <summary>Carries what a replica and the replicas of other groups say to each other about shards that move.</summary>
/// <param name="replica">The replica; its parent knows where other groups are reached.</param>
internal sealed class HandOffPeers(ReplicaSpec spec, GroupStore store, IActorRef replica, IActorRef node, ILoggingAdapter log)
{
    /// <returns>Null: it cannot be read.</returns>
    public HandOffMessage? Decode(HandOffEnvelope sent)
    {
        try
        {
            return HandOffMessageCodec.Decode(sent.Body);
        }
        catch (CoreFormatException broken)
        {
            log.Warning(
                "Group {0}: cannot read a hand-off message from {1}: {2}", spec.Group, sent.From, broken.Message);
            return null;
        }
    }

    public void Send(AskNode ask) => node.Tell(new SendHandOffTo(ask.Node, Encode(ask.Group, ask.Question, isBulk: false), ask.Question), replica);

    public void Send(AnswerGroup<Caller> answer) => answer.Origin.Actor!.Tell(Encode(answer.Group, answer.Answer, isBulk: false), replica);

    /// <summary>Beside the replica, from one snapshot.</summary>
    public void Send(ReadShard<Caller> read) => spec.OnDisk(() =>
    {
        HandOffMessage? answer = null;
        try
        {
            using var held = store.Hold();
            var shards = held.Generation.Shards!;
            answer = shards.Answer(read.Question, held.Snapshot, read.Log);
            read.Origin.Actor!.Tell(Encode(read.Group, answer, shards.HandOffs.IsBackgroundCopy(answer)), replica);
        }
        finally
        {
            // Without an answer the asker asks again; what ails the store is the store's own news.
            replica.Tell(new ShardRead(answer is null ? null : Bare(answer)));
        }
    });

    // The replica needs only the last key, and would keep the other rows in memory.
    private static HandOffMessage Bare(HandOffMessage answer) => answer switch
    {
        PulledRows rows => rows with { Rows = LastKeyOf(rows.Packed) },
        PulledChanges changes => changes with { Rows = LastKeyOf(changes.Packed) },
        _ => answer,
    };

    private static ImmutableArray<StagedRow> LastKeyOf(PackedRows rows) =>
        rows.IsEmpty ? [] : [new StagedRow(rows.LastKey.ToArray(), null)];

    private HandOffEnvelope Encode(GroupId to, HandOffMessage message, bool isBulk) => new(spec.Group, to, isBulk, HandOffMessageCodec.Encode(message));
}
