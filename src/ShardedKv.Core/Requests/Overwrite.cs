using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Sets the value of a key like <see cref="Put"/>, but keeps the key's time to live. A key that does not exist is
/// created without one. The reply is <see cref="Done"/>.
/// </summary>
/// <param name="Key">The key to write.</param>
/// <param name="Value">The new value, of at most <see cref="StoreLimits.ValueBytesMax"/> (1 MiB by default).</param>
public sealed record Overwrite(Key Key, ReadOnlyMemory<byte> Value) : KvWrite(Key)
{
    internal override RequestType Type => RequestTypes.Overwrite;

    internal override Operands Operands => new(Value);

    /// <summary>Compares by content, including the bytes of the value.</summary>
    public bool Equals(Overwrite? other) =>
        other is not null && base.Equals(other) && MessageContent.Same(Value, other.Value);

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Value.Length);

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) =>
        MessageContent.Print(builder, base.PrintMembers(builder), (nameof(Value), Value));
}
