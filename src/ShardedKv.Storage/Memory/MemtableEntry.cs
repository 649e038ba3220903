using System.Runtime.InteropServices;

namespace ShardedKv.Storage.Memory;

/// <summary>One key with its versions, newest first, and its place in the skip list.</summary>
/// <remarks>Its record has the newest version's address (4 bytes), the key's length (4), the key, and then the next
/// entry's address (4) for each level of the list that the entry is in.</remarks>
internal readonly struct MemtableEntry(MemtableArena arena, uint address)
{
    private const int KeyLengthAt = 4;
    private const int KeyAt = 8;

    public uint Address => address;

    public ReadOnlySpan<byte> Key
    {
        get
        {
            var record = arena.At(address);
            return record.Slice(KeyAt, MemoryMarshal.Read<int>(record[KeyLengthAt..]));
        }
    }

    /// <summary>The key without a copy. It never changes, but it keeps a whole array of the memtable alive.</summary>
    public ReadOnlyMemory<byte> KeyMemory => arena.MemoryAt(address).Slice(KeyAt, Key.Length);

    /// <summary>The last version written, published or not.</summary>
    public MemtableVersion Newest => new(arena, Volatile.Read(ref arena.Field<uint>(address, 0)));

    /// <summary>Creates an entry without versions or links.</summary>
    public static MemtableEntry Create(MemtableArena arena, ReadOnlySpan<byte> key, int height)
    {
        var bytes = LinkAt(key.Length, height);
        var address = arena.Allocate(bytes);
        var record = arena.At(address)[..bytes];
        record.Clear();
        MemoryMarshal.Write(record[KeyLengthAt..], key.Length);
        key.CopyTo(record[KeyAt..]);
        return new MemtableEntry(arena, address);
    }

    public MemtableEntry? Next(int level = 0) =>
        Volatile.Read(ref Link(level)) is var next and not MemtableArena.None ? new(arena, next) : null;

    public void InsertAfter(MemtableEntry predecessor, int level)
    {
        Link(level) = predecessor.Link(level);
        Volatile.Write(ref predecessor.Link(level), address);
    }

    /// <param name="value">Null: the key is deleted.</param>
    public void Push(long sequence, ReadOnlyMemory<byte>? value) => Volatile.Write(
        ref arena.Field<uint>(address, 0), MemtableVersion.Create(arena, sequence, value, older: Newest).Address);

    /// <summary>The newest version at or below a sequence.</summary>
    public MemtableVersion? At(long sequence)
    {
        MemtableVersion? version = Newest;
        while (version?.Sequence > sequence)
        {
            version = version.Value.Older;
        }

        return version;
    }

    private static int LinkAt(int keyBytes, int level) => KeyAt + ((keyBytes + 3) & -4) + (level * sizeof(uint));

    private ref uint Link(int level)
    {
        var record = arena.At(address);
        return ref MemoryMarshal.AsRef<uint>(record[LinkAt(MemoryMarshal.Read<int>(record[KeyLengthAt..]), level)..]);
    }
}
