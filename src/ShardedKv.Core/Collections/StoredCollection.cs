using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Collections;

/// <summary>Where a collection keeps the entries of its indexes. The names are stored.</summary>
internal enum CollectionLayout
{
    /// <summary>Every entry is a key of its own, in any shard. Definitions of format 1 have this layout. It is
    /// only read: the first write makes the collection <see cref="Migrating"/>.</summary>
    Global,

    /// <summary>Puts write both kinds of entries, and lookups read the global ones.</summary>
    Migrating,

    /// <summary>The replicas that have a value derive its entries from it. A unique index also has global entries,
    /// which only keep a second value from taking a field.</summary>
    Local,

    /// <summary>The values are being deleted.</summary>
    Dropping,

    /// <summary>The definition stays, so that its version goes on rising when a put creates the collection anew.
    /// </summary>
    Dropped,
}

/// <param name="Number">Begins its entries. It is never reused, so the entries of a dropped index do no harm.</param>
/// <param name="Kind">The encoding of its field, and whether it is unique.</param>
internal sealed record StoredIndex(int Number, string Name, string Kind, bool IsComplete)
{
    public const string UniqueKind = "unique ";

    public const string SeveralKind = "several ";

    /// <summary>Whether its build has also added the entries with <see cref="NumberOfNulls"/>.</summary>
    public bool HasNulls { get; init; }

    /// <summary>Names the last build of a program that has computed the same fields for all values.</summary>
    public string CheckedBy { get; init; } = "";

    /// <summary>The hexadecimal ID of the last value for which a program computed other fields; empty if none did.
    /// </summary>
    public string Disputed { get; init; } = "";

    /// <summary>Begins the entries whose field is or has a null. They are never global, so they never conflict.
    /// </summary>
    /// <remarks>To a release that knows no such entries, they are another index, which it lacks. So its lookups do not
    /// meet them, and the values that it puts are known to be uncovered.</remarks>
    public int NumberOfNulls => ~Number;

    public bool HasSeveral => Kind.Contains(SeveralKind, StringComparison.Ordinal);

    public bool IsOfTuples => Kind.EndsWith(')');

    public bool IsUnique => Kind.StartsWith(UniqueKind, StringComparison.Ordinal);

    public Key GlobalEntryOf(ReadOnlySpan<byte> field, ReadOnlySpan<byte> id) =>
        Key.Of((byte[])[.. IndexPlace.StartOfIndex(Number), .. field, .. IsUnique ? default : id]);
}

/// <summary>The definition of a collection. It is stored as text: a line with the format, the next number, the layout
/// and the version, and a line for each index. Format 1 has neither a layout nor a version. Readers ignore what they
/// do not know at the end of an index's line, and writers drop it.</summary>
internal sealed record StoredCollection(int NextNumber, ImmutableArray<StoredIndex> Indexes)
{
    /// <summary>Twice what a program can define, so that two programs can have quite different indexes.</summary>
    public const int IndexesMax = 32;

    /// <summary>Below this are the numbers that <see cref="CollectionLayout.Global"/> has counted out.</summary>
    private const int HashedNumberMin = 1 << 24;

    public CollectionLayout Layout { get; init; } = CollectionLayout.Local;

    /// <summary>As in <see cref="VersionFence"/>; 0 with <see cref="CollectionLayout.Global"/>.</summary>
    public long Version { get; private init; }

    /// <summary>The revision of the first copy, if that is the one that was read.</summary>
    public Revision Revision { get; init; }

    public bool IsDropped => Layout is CollectionLayout.Dropping or CollectionLayout.Dropped;

    /// <summary>Whether a stored definition has <see cref="CollectionLayout.Global"/>. It accepts any bytes.</summary>
    public static bool IsGlobal(ReadOnlySpan<byte> stored) => stored.StartsWith("1\t"u8);

    /// <returns>Null if nothing is stored.</returns>
    public static StoredCollection? Decode(ReadOnlyMemory<byte>? stored)
    {
        if (stored is not { } bytes)
        {
            return null;
        }

        string[][] lines = [.. Encoding.UTF8.GetString(bytes.Span).Split('\n').Select(line => line.Split('\t'))];
        return lines[0] switch
        {
            ["1", var next] => Read(next) with { Layout = CollectionLayout.Global },
            ["2", var next, var name, var version] when Enum.TryParse<CollectionLayout>(name, out var layout) =>
                Read(next) with { Layout = layout, Version = long.Parse(version, CultureInfo.InvariantCulture) },
            _ => throw new KvValueException(
                "The collection has a format that this version cannot read. Upgrade this program's packages."),
        };

        StoredCollection Read(string next) => new(NumberOf(next), [.. lines.Skip(1).Select(IndexOf)]);
        static int NumberOf(string text) => int.Parse(text, CultureInfo.InvariantCulture);
        static StoredIndex IndexOf(string[] line) => new(NumberOf(line[0]), line[1], line[2], bool.Parse(line[3]))
        {
            HasNulls = line.ElementAtOrDefault(4) == bool.TrueString,
            CheckedBy = line.ElementAtOrDefault(5) ?? "",
            Disputed = line.ElementAtOrDefault(6) ?? "",
        };
    }

    public StoredIndex? Find(string name)
    {
        foreach (var index in Indexes)
        {
            if (index.Name == name)
            {
                return index;
            }
        }

        return null;
    }

    /// <summary>Whether the index has entries that are keys of their own.</summary>
    public bool IsGlobal(StoredIndex index) => index.IsUnique || Layout != CollectionLayout.Local;

    /// <remarks>A recovery can take the definition back to an earlier state while values keep their entries. A counted
    /// number would then be given to another index, so the number is a hash.</remarks>
    public StoredCollection With(string name, string kind, bool isComplete)
    {
        var number = 0;
        for (var salt = 0; salt == 0 || Indexes.Any(IsTaken); salt++)
        {
            var hash = Crc32C.Of(Encoding.UTF8.GetBytes($"{name}\t{kind}\t{Layout}\t{Version}\t{salt}"));
            number = HashedNumberMin + (int)(hash % (int.MaxValue - HashedNumberMin));
        }

        var added = new StoredIndex(number, name, kind, isComplete) { HasNulls = isComplete };
        return this with { NextNumber = NextNumber + 1, Indexes = Indexes.Add(added) };

        bool IsTaken(StoredIndex index) => index.Number == number;
    }

    /// <summary>Changes the indexes that have the numbers of these.</summary>
    /// <returns>The same object if that changes nothing.</returns>
    public StoredCollection WithChanged(IEnumerable<StoredIndex> some, Func<StoredIndex, StoredIndex> change) =>
        Indexes.Select(index => some.Any(one => one.Number == index.Number) ? change(index) : index).ToImmutableArray()
            is var changed && !changed.SequenceEqual(Indexes)
            ? this with { Indexes = changed }
            : this;

    /// <returns>The same object unless its layout is <see cref="CollectionLayout.Global"/>.</returns>
    public StoredCollection BeginMigration() =>
        Layout == CollectionLayout.Global ? this with { Layout = CollectionLayout.Migrating } : this;

    /// <returns>The same object if it <see cref="IsDropped"/>.</returns>
    public StoredCollection BeginDrop() =>
        IsDropped ? this : this with { Layout = CollectionLayout.Dropping, Indexes = [] };

    /// <summary>The upper half of a version counts the changes. The lower half is a checksum, because a recovery can
    /// make two definitions get the same count.</summary>
    public StoredCollection WithVersionAbove(long version)
    {
        var count = (Math.Max(version, Version) >> 32) + 1;
        return this with { Version = (count << 32) | Crc32C.Of(Encode()) };
    }

    public byte[] Encode()
    {
        var head = $"2\t{NextNumber}\t{Layout}\t{Version}";
        var lines = Indexes.Select(index =>
            $"\n{index.Number}\t{index.Name}\t{index.Kind}\t{index.IsComplete}\t{index.HasNulls}\t{index.CheckedBy}"
            + (index.Disputed == "" ? "" : $"\t{index.Disputed}"));
        return Encoding.UTF8.GetBytes(head + string.Concat(lines));
    }
}
