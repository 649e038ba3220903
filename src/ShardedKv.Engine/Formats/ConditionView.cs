using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Formats;

/// <summary>Identifies the kind of a condition. The numbers are part of the log format:
/// <c>RequestMessage.Condition</c>.</summary>
internal enum ConditionKind
{
    None = 0,
    Revision = 1,
    Value = 2,
    Absent = 3,
    Present = 4,
    Fence = 5,
}

/// <summary>Holds the encoded fields of a request's condition, without allocating a <c>Condition</c>.</summary>
/// <param name="Revision">The expected revision for <see cref="ConditionKind.Revision"/>, and otherwise 0.</param>
/// <param name="Value">The expected value or the encoded fence, and otherwise empty.</param>
internal readonly record struct ConditionView(ConditionKind Kind, long Revision, ReadOnlyMemory<byte> Value)
{
    public const int KindField = 4;
    public const int RevisionField = 5;
    public const int ValueField = 6;

    public int Size =>
        WireWriter.SizeOfNumber((long)Kind) + WireWriter.SizeOfNumber(Revision) + WireWriter.SizeOfBytes(Value.Length);

    public static ConditionView Of(Condition? condition) => condition switch
    {
        null => default,
        IfRevision revision => new ConditionView(ConditionKind.Revision, revision.Revision.Value, default),
        IfValue value => new ConditionView(ConditionKind.Value, 0, value.Value),
        IfAbsent => new ConditionView(ConditionKind.Absent, 0, default),
        IfPresent => new ConditionView(ConditionKind.Present, 0, default),
        IfFence fenced => new ConditionView(ConditionKind.Fence, 0, fenced.Fence.Encode()),
        _ => throw new ArgumentOutOfRangeException(nameof(condition), condition, "unknown condition type"),
    };

    public void Write(ref WireWriter writer)
    {
        writer.Number(KindField, (long)Kind);
        writer.Number(RevisionField, Revision);
        writer.Bytes(ValueField, Value.Span);
    }

    public Condition ToCondition() => Kind switch
    {
        ConditionKind.Revision => new IfRevision(new Revision(Revision)),
        ConditionKind.Value => new IfValue(Value),
        ConditionKind.Absent => new IfAbsent(),
        ConditionKind.Present => new IfPresent(),
        ConditionKind.Fence => new IfFence(EntityFence.Decode(Value.Span)),
        _ => throw new CoreFormatException($"unknown condition kind {Kind}"),
    };
}
