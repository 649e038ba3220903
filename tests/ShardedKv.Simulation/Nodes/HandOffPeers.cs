using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Simulation.Network;

namespace ShardedKv.Simulation.Nodes;

/// <summary>Carries what a replica and those of other groups say to each other about shards that move, and reads its own shards for them.</summary>
internal sealed class HandOffPeers(ReplicaContext context)
{
    /// <summary>Any replica may answer, for what it has applied is committed; the product asks the leader's only, whose log is the newest.</summary>
    public void Receive(HandOffPacket packet)
    {
        var message = HandOffMessageCodec.Decode(packet.Bytes);
        if (message is PullRows or PullChanges && context.Replica.Status.Role != ReplicaRole.Leader && context.Random.Chance(20))
        {
            Send(packet.From, packet.By, Answer(message, context.Driver.LogFor(message)));
        }
        else
        {
            context.Replica.Receive(new Caller(packet), packet.By, message);
        }
    }

    public void Ask(AskNode ask)
    {
        context.Trace.Line(context.Who, $"asks {ask.Group} at {ask.Node}: {ask.Question.GetType().Name} of {ask.Question.Shard} at {ask.Question.Number}");
        Send(context.World.NodeOf(ask.Node).Number, ask.Group, ask.Question);
    }

    public void Answer(AnswerGroup<Caller> answer) => Send(((HandOffPacket)answer.Origin.Packet).From, answer.Group, answer.Answer);

    /// <summary>The store may have gone on since the question.</summary>
    public void Read(ReadShard<Caller> read)
    {
        if (context.Random.Chance(20))
        {
            context.Later(Answer);
        }
        else
        {
            Answer();
        }

        void Answer()
        {
            var answer = this.Answer(read.Question, read.Log);
            Send(((HandOffPacket)read.Origin.Packet).From, read.Group, answer);
            context.Replica.ShardRead(answer);
        }
    }

    /// <summary>A source may answer for as much of its log as it pleases.</summary>
    private HandOffMessage Answer(HandOffMessage question, IReadOnlyList<Entry>? log)
    {
        if (log is { Count: > 1 } entries && context.Random.Chance(30))
        {
            log = [.. entries.Take(1 + context.Random.Next(entries.Count))];
        }

        return context.Machine.Answer(question, context.Disk.Store, log, context.World.Scenario.Moves!.ChunkBytes);
    }

    private void Send(int node, GroupId group, HandOffMessage message)
    {
        context.Trace.Line(context.Who, $"tells {group}: {message.GetType().Name} of {message.Shard} at {message.Number}");
        context.World.Send(context.Node, node, new HandOffPacket(context.Node.Number, context.Disk.Group, group, HandOffMessageCodec.Encode(message)));
    }
}
