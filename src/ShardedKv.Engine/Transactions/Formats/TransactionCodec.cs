using System.Collections.Immutable;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Transactions;

/// <summary>Encodes and decodes a transaction, or its step at one shard, as <c>TransactionMessage</c> of log.proto.
/// That message fills the request's value field.</summary>
internal static class TransactionCodec
{
    private const int IfField = 3;
    private const int ThenField = 4;
    private const int ElseField = 5;
    private const int KeysField = 6;

    /// <summary>It is the last number whose tag takes one byte, so it holds a message with the following four.
    /// </summary>
    private const int MoreField = 15;

    private const int ReadsField = 1;
    private const int JoinedField = 2;
    private const int GivesUpField = 3;
    private const int OutcomeOnlyField = 4;

    /// <summary>Nothing is ever added to it.</summary>
    private static readonly List<RequestView> NoRequests = [];

    /// <summary>Represents a whole transaction as a commit step with an empty attempt ID, which is how it is
    /// encoded.</summary>
    public static TransactionStep StepOf(Transaction transaction) =>
        new(transaction.Key, StepKind.Commit, default)
        {
            If = transaction.If,
            Then = transaction.Then,
            Else = transaction.Else,
            Reads = transaction.Reads,
            OutcomeOnly = transaction.OutcomeOnly,
            Decision = Decision.Then
        };

    public static int SizeOf(TransactionStep step)
    {
        var bytes = WireWriter.SizeOfNumber((long)step.Kind) + WireWriter.SizeOfMessage(16)
            + WireWriter.SizeOfNumber((long)step.Decision) + WireWriter.SizeOfNumber(step.ThenIsRefused ? 1 : 0)
            + WireWriter.SizeOfNumber(step.ElseIsRefused ? 1 : 0) + WireWriter.SizeOfNumber(step.IsAttempt ? 1 : 0)
            + WireWriter.SizeOfBytes(step.Found.Length) + WireWriter.SizeOfNumber(step.IsParallel ? 1 : 0)
            + (step.Reserved is null ? 0 : 2 * WireWriter.SizeOfMessage(16));
        foreach (var compare in step.If)
        {
            bytes += WireWriter.SizeOfMessage(RequestCodec.SizeOf(RequestCodec.AsPart(compare)));
        }

        foreach (var key in step.Keys)
        {
            bytes += WireWriter.SizeOfMessage(key.Memory.Length);
        }

        return bytes + SizeOf(step.Then) + SizeOf(step.Else) + WireWriter.SizeOfBytes(SizeOfMore(step));
    }

    public static void Write(ref WireWriter writer, TransactionStep step)
    {
        writer.Number(1, (long)step.Kind);
        writer.Id(2, step.Transaction);
        foreach (var compare in step.If)
        {
            WritePart(ref writer, IfField, RequestCodec.AsPart(compare));
        }

        foreach (var operation in step.Then)
        {
            WritePart(ref writer, ThenField, RequestCodec.AsPart(operation));
        }

        foreach (var operation in step.Else)
        {
            WritePart(ref writer, ElseField, RequestCodec.AsPart(operation));
        }

        foreach (var key in step.Keys)
        {
            writer.Message(KeysField, key.Memory.Length);
            writer.Raw(key.Span);
        }

        writer.Number(7, (long)step.Decision);
        writer.Number(8, step.ThenIsRefused ? 1 : 0);
        writer.Number(9, step.ElseIsRefused ? 1 : 0);
        writer.Number(10, step.IsAttempt ? 1 : 0);
        writer.Bytes(11, step.Found.Span);
        writer.Number(12, step.IsParallel ? 1 : 0);
        if (step.Reserved is var (id, digest))
        {
            writer.Id(13, id.Value);
            writer.Id(14, digest);
        }

        if (SizeOfMore(step) is > 0 and var more)
        {
            writer.Message(MoreField, more);
            WriteMore(ref writer, step);
        }
    }

    /// <summary>Decodes a step. Its keys and values are slices of <paramref name="value"/>.</summary>
    /// <returns>The step, or null if it is malformed or of a kind that this version does not know.</returns>
    public static StepView? Read(ReadOnlyMemory<byte> value, bool mayHaveJoined = true)
    {
        try
        {
            var step = CreateWithCapacity(value);
            long kind = 0, decision = 0;
            Guid id = default, digest = default;
            var reader = new WireReader(value);
            while (reader.TryReadTag(out var field, out var type))
            {
                switch (field)
                {
                    case 1:
                        kind = reader.ReadNumber(type);
                        break;
                    case 2:
                        step.Transaction = reader.ReadId(type);
                        break;
                    case IfField:
                        step.If.Add(RequestView.Of(reader.ReadBytes(type)));
                        break;
                    case ThenField:
                        step.Then.Add(RequestView.Of(reader.ReadBytes(type)));
                        break;
                    case ElseField:
                        step.Else.Add(RequestView.Of(reader.ReadBytes(type)));
                        break;
                    case KeysField:
                        step.Keys.Add(reader.ReadBytes(type));
                        break;
                    case 7:
                        decision = reader.ReadNumber(type);
                        break;
                    case 8:
                        step.ThenIsRefused = reader.ReadNumber(type) != 0;
                        break;
                    case 9:
                        step.ElseIsRefused = reader.ReadNumber(type) != 0;
                        break;
                    case 10:
                        step.IsAttempt = reader.ReadNumber(type) != 0;
                        break;
                    case 11:
                        step.Found = reader.ReadBytes(type);
                        break;
                    case 12:
                        step.IsParallel = reader.ReadNumber(type) != 0;
                        break;
                    case 13:
                        id = reader.ReadId(type);
                        break;
                    case 14:
                        digest = reader.ReadId(type);
                        break;
                    case MoreField when mayHaveJoined:
                        var more = reader.ReadBytes(type);
                        step.GivesUp = new WireFields(more).Flag(GivesUpField);
                        step.Joined = WireReader.ReadAll(more, JoinedField, JoinedOf, Transaction.OperationsMax);
                        break;
                    default:
                        reader.Skip(type);
                        break;
                }
            }

            step.Kind = (StepKind)kind;
            step.Decision = (Decision)decision;
            step.Reserved = id == default ? null : new ReservedId(new RequestId(id), digest);
            return kind is >= (long)StepKind.Commit and <= (long)StepKind.Ask
                && decision is >= 0 and <= (long)Decision.Abort
                && (step.Joined.Count == 0 || step is { Kind: StepKind.Commit, IsAttempt: true })
                && step.If.TrueForAll(RequestCodec.IsComparison)
                && step.Then.TrueForAll(IsOperation) && step.Else.TrueForAll(IsOperation)
                ? step
                : null;
        }
        catch (CoreFormatException)
        {
            return null;
        }
    }

    /// <exception cref="CoreFormatException">The step is malformed, or of a kind that this version does not
    /// know.</exception>
    public static KvWrite Decode(Key key, ReadOnlyMemory<byte> value)
    {
        var view = Read(value) ?? throw new CoreFormatException("the bytes are not a valid transaction");
        var (step, more) = (StepOf(key, view), new WireFields(value).Bytes(MoreField));
        return view is { Kind: StepKind.Commit, Transaction: var id } && id == default
            ? new Transaction(step.If, step.Then, step.Else)
            {
                Reads = [.. WireReader.ReadAll(more, ReadsField, CollectionReads.Decode, Transaction.OperationsMax)],
                OutcomeOnly = new WireFields(more).Flag(OutcomeOnlyField),
            }
            : step;
    }

    private static TransactionStep StepOf(Key key, StepView view) => new(key, view.Kind, view.Transaction)
    {
        If = [.. view.If.Select(compare => new Compare(Key.Of(compare.Key), compare.Condition.ToCondition()))],
        Then = [.. view.Then.Select(operation => operation.ToRequest())],
        Else = [.. view.Else.Select(operation => operation.ToRequest())],
        Keys = [.. view.Keys.Select(Key.Of)],
        Decision = view.Decision,
        ThenIsRefused = view.ThenIsRefused,
        ElseIsRefused = view.ElseIsRefused,
        IsAttempt = view.IsAttempt,
        IsParallel = view.IsParallel,
        Reserved = view.Reserved,
        Found = view.Found,
        Joined = [.. view.Joined.Select(part => StepOf(key, part))],
        GivesUp = view.GivesUp,
    };

    private static StepView JoinedOf(ReadOnlyMemory<byte> part) =>
        Read(part, mayHaveJoined: false) ?? throw new CoreFormatException("a joined part is malformed");

    private static int SizeOfMore(TransactionStep step) =>
        (step.Reads.IsEmpty ? 0 : step.Reads.Sum(static reads => WireWriter.SizeOfBytes(reads.Encoded.Length)))
        + (step.Joined.IsEmpty ? 0 : step.Joined.Sum(static part => WireWriter.SizeOfMessage(SizeOf(part))))
        + WireWriter.SizeOfNumber(step.GivesUp ? 1 : 0) + WireWriter.SizeOfNumber(step.OutcomeOnly ? 1 : 0);

    private static void WriteMore(ref WireWriter writer, TransactionStep step)
    {
        foreach (var reads in step.Reads)
        {
            writer.Bytes(ReadsField, reads.Encoded);
        }

        foreach (var part in step.Joined)
        {
            writer.Message(JoinedField, SizeOf(part));
            Write(ref writer, part);
        }

        writer.Number(GivesUpField, step.GivesUp ? 1 : 0);
        writer.Number(OutcomeOnlyField, step.OutcomeOnly ? 1 : 0);
    }

    private static int SizeOf(ImmutableArray<KvRequest> operations)
    {
        var bytes = 0;
        foreach (var operation in operations)
        {
            bytes += WireWriter.SizeOfMessage(RequestCodec.SizeOf(RequestCodec.AsPart(operation)));
        }

        return bytes;
    }

    private static void WritePart(ref WireWriter writer, int field, KvRequest part)
    {
        writer.Message(field, RequestCodec.SizeOf(part));
        RequestCodec.Write(ref writer, part);
    }

    /// <summary>Creates an empty view whose lists have the capacity for the step. The elements are large, so growing
    /// the lists would be most of what a replica allocates for a transaction.</summary>
    private static StepView CreateWithCapacity(ReadOnlyMemory<byte> value)
    {
        int compares = 0, then = 0, otherwise = 0;
        var reader = new WireReader(value);
        while (reader.TryReadTag(out var field, out var type))
        {
            compares += field == IfField ? 1 : 0;
            then += field == ThenField ? 1 : 0;
            otherwise += field == ElseField ? 1 : 0;
            reader.Skip(type);
        }

        return new StepView { If = ListFor(compares), Then = ListFor(then), Else = ListFor(otherwise) };

        // Malformed bytes must not cause a large allocation.
        static List<RequestView> ListFor(int count) =>
            count == 0 ? NoRequests : new(Math.Min(count, Transaction.OperationsMax));
    }

    private static bool IsOperation(RequestView request) => request.Type.IsOperation;
}
