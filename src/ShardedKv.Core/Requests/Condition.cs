using System.Text;

namespace ShardedKv.Core.Requests;

/// <summary>
/// A test of a key for a <see cref="CompareAndSet"/>, a <see cref="CompareAndDelete"/> or a <see cref="Transaction"/>:
/// <see cref="IfRevision"/>, <see cref="IfValue"/>, <see cref="IfAbsent"/> or <see cref="IfPresent"/>. The store
/// evaluates it atomically with the write.
/// </summary>
public abstract record Condition
{
    private protected Condition()
    {
    }
}

/// <summary>
/// Holds if the key exists and has this revision. Unlike <see cref="IfValue"/>, it also detects a value that was
/// changed and then changed back.
/// </summary>
public sealed record IfRevision(Revision Revision) : Condition;

/// <summary>Holds if the key exists and its value consists of exactly these bytes.</summary>
public sealed record IfValue(ReadOnlyMemory<byte> Value) : Condition
{
    /// <summary>Compares by the bytes of the value.</summary>
    public bool Equals(IfValue? other) =>
        other is not null && MessageContent.Same(Value, other.Value);

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(Value.Length);

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) =>
        MessageContent.Print(builder, hasMembers: false, (nameof(Value), Value));
}

/// <summary>Holds if the key does not exist.</summary>
public sealed record IfAbsent : Condition;

/// <summary>Holds if the key exists, whatever its value is.</summary>
public sealed record IfPresent : Condition;
