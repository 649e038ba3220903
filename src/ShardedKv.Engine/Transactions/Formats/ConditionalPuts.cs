using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Transactions;

/// <summary>A comparison or a put of <see cref="ConditionalPuts"/>. Its key's bounds have not been checked.</summary>
internal readonly record struct PutsPart(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, ConditionView Condition)
{
    public bool IsComparison => Condition.Kind != ConditionKind.None;
}

/// <summary>Puts keys of one shard if all comparisons hold, as a transaction with these comparisons and puts does.
/// </summary>
/// <remarks>
/// <para>
/// The release 779c931f sends and logs the journal's transactions in this form, so every later version must apply it.
/// Today's nodes send the transaction itself, which is no slower.
/// </para>
/// <para>
/// The reply is <see cref="Done"/> with the last put's revision if the puts got consecutive revisions. Otherwise it is
/// the <see cref="StepDone"/> that the transaction would get.
/// </para>
/// </remarks>
/// <param name="Key">The key of the first part.</param>
/// <param name="Encoded">A ConditionalPutsMessage of log.proto.</param>
internal sealed record ConditionalPuts(Key Key, ReadOnlyMemory<byte> Encoded) : KvWrite(Key)
{
    private const int PartsField = 1;
    private const int KeyField = 2;
    private const int ValueField = 3;

    internal override RequestType Type => RequestTypes.ConditionalPuts;

    internal override Operands Operands => new(Encoded);

    internal override IEnumerable<Touch> OwnFootprint => (Read(Encoded) ?? [])
        .Select(part => Touch.OfKey(Key.Of(part.Key), part.IsComparison ? Access.Read : Access.Write));

    /// <returns>The parts as slices of the bytes, or null if the bytes are malformed.</returns>
    public static List<PutsPart>? Read(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var parts = new List<PutsPart>(CountOf(bytes));
            var reader = new WireReader(bytes);
            while (reader.TrySeek(PartsField, out var type))
            {
                parts.Add(ReadPart(reader.ReadBytes(type)));
            }

            return parts;
        }
        catch (CoreFormatException)
        {
            return null;
        }
    }

    public bool Equals(ConditionalPuts? other) =>
        other is not null && base.Equals(other) && Encoded.Span.SequenceEqual(other.Encoded.Span);

    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Encoded.Length);

    private static int CountOf(ReadOnlyMemory<byte> bytes)
    {
        var count = 0;
        var reader = new WireReader(bytes);
        for (; reader.TrySeek(PartsField, out var type); count++)
        {
            reader.Skip(type);
        }

        return count <= Transaction.OperationsMax
            ? count
            : throw new CoreFormatException($"there are {count} parts, but at most {Transaction.OperationsMax} fit");
    }

    private static PutsPart ReadPart(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var (key, value) = (fields.Bytes(KeyField), fields.Bytes(ValueField));
        var condition = fields.Number(ConditionView.KindField);
        var (revision, expected) = (fields.Number(ConditionView.RevisionField), fields.Bytes(ConditionView.ValueField));
        return condition is >= (long)ConditionKind.None and <= (long)ConditionKind.Present
            ? new PutsPart(key, value, new ConditionView((ConditionKind)condition, revision, expected))
            : throw new CoreFormatException($"unknown condition kind {condition}");
    }
}
