using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Converts cluster operations to and from <c>OperationMessage</c> and its parts in meta.proto.</summary>
internal static class OperationCodec
{
    public static OperationMessage Write(Operation operation)
    {
        var message = new OperationMessage { Id = Ids.Write(operation.Id.Value), Body = Write(operation.Body) };
        message.Formed.AddRange(operation.Formed.Select(group => group.Value));
        message.Outcome = Write(operation.Outcome);
        return message;
    }

    public static Operation Read(OperationMessage message) => new(
        new RequestId(Ids.Read(message.Id)),
        Read(message.Body),
        [.. message.Formed.Select(group => new GroupId(group))],
        Read(message.Outcome));

    public static OperationBodyMessage Write(OperationBody body)
    {
        var message = new OperationBodyMessage();
        switch (body)
        {
            case Join join:
                message.Join = new JoinMessage();
                message.Join.Groups.AddRange(join.Groups.Select(Write));
                break;
            case JoinAuto join:
                message.JoinAuto = new JoinAutoMessage { Groups = join.Groups, Replicas = join.Replicas };
                break;
            case Leave leave:
                message.Leave = new LeaveMessage();
                message.Leave.Groups.AddRange(leave.Groups.Select(group => group.Value));
                break;
            case Move move:
                message.Move = new MoveMessage { Shard = move.Shard.Value, To = move.To.Value };
                message.Move.Reason = move.Reason ?? "";
                message.Move.Others.AddRange(move.Others?.Select(shard => shard.Value) ?? []);
                break;
            case Cancel cancel:
                message.Cancel = Ids.Write(cancel.Operation.Value);
                break;
            case Drain { Retirement: { } cause } drain:
                message.Retire = new RetireMessage { Nodes = Write(drain.Nodes), Cause = (uint)cause };
                break;
            case Drain drain:
                message.Drain = Write(drain.Nodes);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(body), body, "unknown operation type");
        }

        return message;
    }

    /// <summary>Reads what an operation asks for.</summary>
    /// <exception cref="CoreFormatException">The message is not an operation that this version knows.</exception>
    public static OperationBody Read(OperationBodyMessage? message) => message?.BodyCase switch
    {
        OperationBodyMessage.BodyOneofCase.Join => new Join([.. message.Join.Groups.Select(Read)]),
        OperationBodyMessage.BodyOneofCase.JoinAuto => new JoinAuto(message.JoinAuto.Groups, message.JoinAuto.Replicas),
        OperationBodyMessage.BodyOneofCase.Leave =>
            new Leave([.. message.Leave.Groups.Select(group => new GroupId(group))]),
        OperationBodyMessage.BodyOneofCase.Move => Read(message.Move),
        OperationBodyMessage.BodyOneofCase.Drain => new Drain(Read(message.Drain)),
        OperationBodyMessage.BodyOneofCase.Retire
            when message.Retire is { Nodes: { } nodes, Cause: var cause } && Enum.IsDefined((Retirement)cause) =>
            new Drain(Read(nodes)) { Retirement = (Retirement)cause },
        OperationBodyMessage.BodyOneofCase.Cancel => new Cancel(new RequestId(Ids.Read(message.Cancel))),
        _ => throw new CoreFormatException("an operation of no known kind"),
    };

    /// <summary>Writes an outcome. A pending operation has no message, so the result is then null.</summary>
    public static OutcomeMessage? Write(OperationOutcome outcome) => outcome switch
    {
        OperationPending => null,
        OperationDone done => new OutcomeMessage { Done = done.Number.Value },
        OperationRefused refused => new OutcomeMessage { Refused = refused.Reason },
        _ => throw new ArgumentOutOfRangeException(nameof(outcome), outcome, "unknown outcome type"),
    };

    public static OperationOutcome Read(OutcomeMessage? message) => message?.OutcomeCase switch
    {
        null => OperationPending.Instance,
        OutcomeMessage.OutcomeOneofCase.Done => new OperationDone(new ConfigNumber(message.Done)),
        OutcomeMessage.OutcomeOneofCase.Refused => new OperationRefused(message.Refused),
        _ => throw new CoreFormatException("unknown outcome kind"),
    };

    private static Move Read(MoveMessage message) => new(new ShardId(message.Shard), new GroupId(message.To))
    {
        Reason = message.Reason.Length == 0 ? null : message.Reason,
        Others = message.Others.Count == 0 ? null : [.. message.Others.Select(shard => new ShardId(shard))],
    };

    private static NodesMessage Write(ImmutableArray<NodeName> nodes)
    {
        var message = new NodesMessage();
        message.Nodes.AddRange(nodes.Select(node => node.Value));
        return message;
    }

    private static ImmutableArray<NodeName> Read(NodesMessage message) =>
        [.. message.Nodes.Select(node => new NodeName(node))];
}
