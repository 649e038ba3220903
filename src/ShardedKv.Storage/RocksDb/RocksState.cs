using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.RocksDb;

/// <summary>What a database says of itself. Every flush writes it in the same file as its rows.</summary>
/// <param name="Sizes">Of the shards, at <paramref name="Applied"/>. It is not changed any more.</param>
internal sealed record RocksState(LogPosition Applied, ShardTotals Sizes)
{
    /// <summary>Formats 2 and 3 are those of the SQLite file.</summary>
    public const int Format = 4;

    public static readonly byte[] Key = [(byte)KeySpace.State];

    /// <summary>A large value was written at some time, so a key that is overwritten or deleted may have one.</summary>
    public bool HasLarge { get; init; }

    public Waste Waste { get; init; } = Waste.None;

    public byte[] Encode()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Format);
        writer.Write(Applied.Index.Value);
        writer.Write(Applied.Term.Value);
        writer.Write(HasLarge);
        Sizes.Write(writer);
        writer.Write(Waste.PeakBytes);
        writer.Write(Waste.LargeBytesWritten);
        writer.Write(Waste.Ranges.All.Count);
        foreach (var bound in Waste.Ranges.All.SelectMany(range => new[] { range.First, range.End }))
        {
            writer.Write(bound.Length);
            writer.Write(bound);
        }

        writer.Write(stackalloc byte[StoredRow.ChecksumBytes]);
        var stored = bytes.ToArray();
        StoredRow.Seal(Key, stored);
        return stored;
    }

    /// <exception cref="StoreException">The row is damaged, or a newer version wrote it.</exception>
    public static RocksState Decode(string path, ReadOnlySpan<byte> stored)
    {
        using var reader = new BinaryReader(new MemoryStream(StoredRow.Read(path, Key, stored)));
        if (reader.ReadInt32() is var format && format != Format)
        {
            throw new StoreException(
                StoreFailure.UnknownFormat, path,
                $"The store has format {format}, but this version reads formats up to {Format}");
        }

        var applied = new LogPosition(new LogIndex(reader.ReadInt64()), new Term(reader.ReadInt64()));
        var hasLarge = reader.ReadBoolean();
        var sizes = ShardTotals.Read(reader);
        var (peak, largeWritten) = (reader.ReadInt64(), reader.ReadInt64());
        var ranges = new StoreRange[reader.ReadInt32()];
        for (var i = 0; i < ranges.Length; i++)
        {
            ranges[i] = new StoreRange(reader.ReadBytes(reader.ReadInt32()), reader.ReadBytes(reader.ReadInt32()));
        }

        return new RocksState(applied, sizes)
        {
            HasLarge = hasLarge,
            Waste = new Waste(KeyRanges.None.With(ranges), peak, largeWritten),
        };
    }
}
