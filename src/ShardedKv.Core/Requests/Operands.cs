namespace ShardedKv.Core.Requests;

/// <summary>The arguments of a request beside its key. <see cref="RequestType.Takes"/> says which are in use.</summary>
/// <param name="ExpiresAfter">Null: the key does not expire.</param>
internal readonly record struct Operands(
    ReadOnlyMemory<byte> Value = default,
    Condition? Condition = null,
    TimeSpan? ExpiresAfter = null,
    long Number = 0,
    LockHolder Holder = default)
{
    /// <summary>The length of the value that the condition compares with; 0 if it has none.</summary>
    public int ComparedBytes => Condition is IfValue expected ? expected.Value.Length : 0;
}

/// <summary>The members of <see cref="Operands"/>.</summary>
[Flags]
internal enum OperandKinds
{
    None = 0,
    Value = 1,
    Condition = 2,
    Expiry = 4,
    Number = 8,
    Holder = 16,
}
