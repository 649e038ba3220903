namespace ShardedKv.Storage.Memory;

/// <summary>What one batch wrote to a key: a value, or its deletion.</summary>
/// <remarks>Its record has the batch's log index (8 bytes), the older version's address (4) and the value's length
/// (4). A small value follows; of a large one, its number in <see cref="MemtableArena.Kept"/>.</remarks>
internal readonly struct MemtableVersion(MemtableArena arena, uint address)
{
    /// <summary>What a deleted range says of each of its keys.</summary>
    public static readonly MemtableVersion InDeletedRange;

    /// <summary>A longer value stays in the array in which it came.</summary>
    private const int CopiedBytesMax = 2048;

    private const int OlderAt = 8;
    private const int LengthAt = 12;
    private const int ValueAt = 16;
    private const int Deleted = -1;

    public uint Address => address;

    public long Sequence => arena.Field<long>(address, 0);

    /// <summary>The version that this one replaced, for snapshots from before it.</summary>
    public MemtableVersion? Older =>
        arena.Field<uint>(address, OlderAt) is var older and not MemtableArena.None ? new(arena, older) : null;

    /// <summary>Of the value; null if the key was deleted.</summary>
    public int? Length =>
        address != MemtableArena.None && arena.Field<int>(address, LengthAt) is var length and not Deleted ? length : null;

    /// <summary>Of a version that is no deletion.</summary>
    public ReadOnlySpan<byte> Value => Length!.Value is var length and <= CopiedBytesMax
        ? arena.At(address).Slice(ValueAt, length)
        : Kept.Span;

    private ReadOnlyMemory<byte> Kept => arena.Kept(arena.Field<int>(address, ValueAt));

    public static MemtableVersion Create(
        MemtableArena arena, long sequence, ReadOnlyMemory<byte>? value, MemtableVersion older)
    {
        var bytes = value.GetValueOrDefault();
        var isCopied = bytes.Length <= CopiedBytesMax;
        var address = arena.Allocate(ValueAt + (isCopied ? bytes.Length : sizeof(int)));
        arena.Field<long>(address, 0) = sequence;
        arena.Field<uint>(address, OlderAt) = older.Address;
        arena.Field<int>(address, LengthAt) = value?.Length ?? Deleted;
        if (isCopied)
        {
            bytes.Span.CopyTo(arena.At(address)[ValueAt..]);
        }
        else
        {
            arena.Field<int>(address, ValueAt) = arena.Keep(bytes);
        }

        return new MemtableVersion(arena, address);
    }

    /// <summary>The value in memory that a reader may keep without keeping a part of the memtable alive.</summary>
    /// <param name="bytesMax">A longer value may be cut.</param>
    /// <returns>Null if the key was deleted.</returns>
    public ReadOnlyMemory<byte>? Read(int bytesMax = int.MaxValue) => Length switch
    {
        null => default(ReadOnlyMemory<byte>?),
        > CopiedBytesMax => Kept,
        { } length => Value[..Math.Min(length, bytesMax)].ToArray(),
    };

    /// <summary>The value without a copy. It never changes, but it keeps a whole array of the memtable alive.</summary>
    /// <returns>Null if the key was deleted.</returns>
    public ReadOnlyMemory<byte>? Lend() =>
        Length is { } length and <= CopiedBytesMax ? arena.MemoryAt(address).Slice(ValueAt, length) : Read();
}
