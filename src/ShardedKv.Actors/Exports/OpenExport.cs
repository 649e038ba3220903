using ShardedKv.Actors.Replicas;
using ShardedKv.Engine.Backups;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Snapshots;

namespace ShardedKv.Actors.Exports;

/// <summary>An export on its way out of this node: <see cref="ShardExport.Pieces()"/> as one stream of bytes. A file takes them at full speed, so that the
/// store's moment is held for as long as the disk needs; whoever reads may take any time.</summary>
internal sealed class OpenExport : IDisposable
{
    /// <summary>An export up to this size is kept in memory when the disk has no room for it.</summary>
    private const int MemoryBytesMax = 4 << 20;

    /// <summary>For the header and the trailer, which even an empty shard has.</summary>
    private const int MarginBytes = 4096;

    // One of the two is set.
    private readonly Spool? _spool;
    private readonly MemoryStream? _memory;

    /// <param name="held">What keeps the export's rows readable; disposed of as soon as they are written.</param>
    /// <param name="path">Of the file, which is gone with this.</param>
    /// <exception cref="Storage.Files.StoreException">The disk refused the file.</exception>
    public OpenExport(ShardExport export, IDisposable held, string path)
        : this(export.Header, Spool.Begin(path, export.Pieces(), held), null)
    {
    }

    private OpenExport(BackupHeader header, Spool? spool, MemoryStream? memory)
    {
        Header = header;
        _spool = spool;
        _memory = memory;
    }

    public BackupHeader Header { get; }

    /// <summary>Completes, and never fails, when the store's moment is let go.</summary>
    public Task Written => _spool?.Written ?? Task.CompletedTask;

    /// <returns>How many bytes were read; 0 at the end.</returns>
    /// <exception cref="Storage.Files.StoreException">The store, or the file's disk, refused. The trailer has not been
    /// read then.</exception>
    public ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        _spool?.ReadAsync(buffer, cancellation) ?? _memory!.ReadAsync(buffer, cancellation);

    /// <inheritdoc />
    public void Dispose()
    {
        _spool?.Dispose();
        _memory?.Dispose();
    }

    /// <summary>Like the constructor, within the room that the disk has.</summary>
    /// <param name="isSummary">Gives the <see cref="ShardExport.Summary"/> in place of the whole export.</param>
    /// <exception cref="StoreException">There is no room, or the store or the disk refused.</exception>
    internal static OpenExport Within(
        DiskBudget room, ShardExport export, HeldStore held, string path, bool isSummary = false)
    {
        var (pieces, bytes) =
            isSummary ? (export.Summary(), 0) : (export.Pieces(), CopySize.OfPrefix(held, export.ValuePrefix));
        DiskBudget.Claimed? claim = null;
        try
        {
            claim = room.Claim(held.Generation.Store.Path, bytes + MarginBytes, $"export shard {export.Header.Shard.Value}");
            return new OpenExport(export.Header, Spool.Begin(path, Guarded(pieces, claim), held), null);
        }
        catch (StoreException failure) when (failure.InnerException is DiskFullException && bytes <= MemoryBytesMax)
        {
            if (InMemory(pieces) is not { } memory)
            {
                throw;
            }

            held.Dispose();
            return new OpenExport(export.Header, null, memory);
        }
        catch
        {
            claim?.Dispose();
            throw;
        }
    }

    private static IEnumerable<byte[]> Guarded(IEnumerable<byte[]> pieces, DiskBudget.Claimed claim)
    {
        using (claim)
        {
            foreach (var piece in pieces)
            {
                claim.Take(piece.Length);
                yield return piece;
            }
        }
    }

    /// <returns>Null if it is too large.</returns>
    private static MemoryStream? InMemory(IEnumerable<byte[]> pieces)
    {
        var memory = new MemoryStream();
        foreach (var piece in pieces)
        {
            if (memory.Length + piece.Length > MemoryBytesMax)
            {
                return null;
            }

            memory.Write(piece);
        }

        memory.Position = 0;
        return memory;
    }
}
