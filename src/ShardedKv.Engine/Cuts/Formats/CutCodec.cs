using System.Collections.Immutable;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Cuts;

/// <summary>Encodes the steps of a cut and their answers, as cut.proto defines them.</summary>
internal static class CutCodec
{
    public static byte[] ValueOf(CutStep step) => new CutStepMessage
    {
        Cut = Ids.Write(step.Cut),
        Phase = (uint)step.Phase,
        Place = step.Route.Value,
        At = step.At.Value,
        Decisions = { step.Decisions.Select(Write) },
    }.ToByteArray();

    public static byte[] ValueOf(CutAnswer answer) => new CutAnswerMessage
    {
        Group = answer.Group.Value,
        Replica = answer.Replica.Value,
        At = answer.Applied.Value,
        Shards = { answer.Shards.Select(shard => shard.Value) },
        Decisions = { answer.Decisions.Select(Write) },
    }.ToByteArray();

    /// <param name="request">A whole RequestMessage.</param>
    /// <exception cref="CoreFormatException">The bytes are no valid step.</exception>
    public static CutStep DecodeStep(ReadOnlyMemory<byte> request)
    {
        var step =
            StrictParser.Parse(CutStepMessage.Parser, StrictParser.Parse(RequestMessage.Parser, request).Value.Memory);
        return Enum.IsDefined((CutPhase)step.Phase)
            ? new CutStep(Ids.Read(step.Cut), (CutPhase)step.Phase, new RoutingKey(step.Place))
            {
                At = new LogIndex(step.At),
                Decisions = Read(step.Decisions),
            }
            : throw new CoreFormatException($"a cut has no step {step.Phase}");
    }

    /// <exception cref="CoreFormatException">The bytes are no valid answer.</exception>
    public static CutAnswer DecodeAnswer(ReadOnlyMemory<byte> value)
    {
        var answer = StrictParser.Parse(CutAnswerMessage.Parser, value);
        ImmutableArray<ShardId> shards = [.. answer.Shards.Select(shard => new ShardId(shard))];
        return new CutAnswer(new GroupId(answer.Group), new ReplicaId(answer.Replica), new LogIndex(answer.At), shards)
        {
            Decisions = Read(answer.Decisions),
        };
    }

    private static CutDecisionMessage Write(CutDecision decision) => new()
    {
        Transaction = Ids.Write(decision.Transaction),
        Decision = (uint)decision.Decision,
        Waiting = UnsafeByteOperations.UnsafeWrap(decision.Waiting.Memory),
    };

    private static ImmutableArray<CutDecision> Read(IEnumerable<CutDecisionMessage> decisions) =>
    [
        .. decisions.Select(one => (Decision)one.Decision is Decision.Then or Decision.Else
            && Key.TryOf(one.Waiting.Memory, out var key)
            ? new CutDecision(Ids.Read(one.Transaction), (Decision)one.Decision, key)
            : throw new CoreFormatException("a cut names an invalid decision of a transaction")),
    ];
}
