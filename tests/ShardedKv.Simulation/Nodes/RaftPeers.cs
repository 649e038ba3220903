using System.Buffers;
using ShardedKv.Raft.Messages;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Reports;

namespace ShardedKv.Simulation.Nodes;

/// <summary>Carries what the replicas of one group say to each other.</summary>
internal sealed class RaftPeers(ReplicaContext context, ReplicaWitness witness, OperatorOrders orders)
{
    private readonly ArrayBufferWriter<byte> _buffer = new();

    public void Receive(RaftPacket packet)
    {
        var message = MessageCodec.Read(packet.Bytes);
        if (message.To == context.Disk.Replica && context.Trusts(message.From, packet))
        {
            witness.Heard(message);
            context.Replica.Receive(message);
        }
    }

    public void Send(Message message)
    {
        context.Checks.Sent(context.Disk, message);
        if (message is TimeoutNow order && orders.Transfer is { } transfer)
        {
            context.Checks.Ordered(context.Disk, order, () => !context.IsOver && orders.Transfer == transfer);
        }

        if (context.NodeOf(message.To) is { } target)
        {
            _buffer.ResetWrittenCount();
            MessageCodec.Write(message, _buffer);
            context.Trace.Line(context.Who, $"to {message.To}: {MessageText.Of(message)}");
            var (node, bytes) = (context.Node, _buffer.WrittenSpan.ToArray());
            var packet = new RaftPacket(context.Disk.Group, node.Name, node.Directory.Incarnation, bytes);
            context.World.Send(context.Node, target.Number, packet);
        }
    }
}
