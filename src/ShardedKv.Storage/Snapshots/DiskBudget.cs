using ShardedKv.Storage.Files;
using ShardedKv.Storage.Sqlite;

namespace ShardedKv.Storage.Snapshots;

/// <summary>
/// Keeps a node's snapshots and exports from using more than half of its disk's reserve. Each file claims its expected
/// size first, so that files which are written at the same time do not count on the same free space. Thread-safe.
/// </summary>
/// <param name="reserveBytes">0: there is no limit.</param>
/// <param name="freeBytesAt">The free space on the disk of a file.</param>
internal sealed class DiskBudget(string node, long reserveBytes, Func<string, long> freeBytesAt)
{
    public static readonly DiskBudget Unlimited = new("", 0);

    /// <summary>A replica that still waits for its copy tries again much sooner.</summary>
    private const long RefusalMilliseconds = 5 * 60_000;

    private readonly Lock gate = new();
    private long refusesCopiesUntil;

    // Claimed, and not yet written.
    private long promised;

    /// <param name="keptPercent">The share of the disk that does not count as free.</param>
    public DiskBudget(string node, long reserveBytes, int keptPercent = 0)
        : this(node, reserveBytes, path => StoreFile.FreeBytes(path, keptPercent))
    {
    }

    /// <summary>A copy of a group that this node was to receive has lately not fit.</summary>
    public bool RefusesCopies => Environment.TickCount64 < Volatile.Read(ref refusesCopiesUntil);

    public void NoteRefusedCopy() =>
        Volatile.Write(ref refusesCopiesUntil, Environment.TickCount64 + RefusalMilliseconds);

    /// <param name="path">Of a file on the same disk, in a directory that exists.</param>
    /// <param name="purpose">Follows "to" in the message, such as "export shard 3".</param>
    /// <exception cref="StoreException">There is no room; its cause is a <see cref="DiskFullException"/>.</exception>
    public Claimed Claim(string path, long expectedBytes, string purpose)
    {
        var claim = new Claimed(this, path, purpose);
        claim.Promise(expectedBytes);
        return claim;
    }

    private static long Mebibytes(long bytes) => (bytes + (1 << 20) - 1) >> 20;

    private void Exchange(string path, string purpose, long written, long before, long after)
    {
        if (reserveBytes == 0)
        {
            return;
        }

        lock (gate)
        {
            var (others, kept) = (promised - before, reserveBytes / 2);
            if (after > 0 && freeBytesAt(path) is var free && free - others - after < kept)
            {
                var reason = $"Node {node} needs about {Mebibytes(written + after + kept)} MiB of free disk space to "
                    + $"{purpose} and has {Math.Max(0, free - others + written) >> 20} MiB. The copy takes "
                    + $"{Mebibytes(written + after)} MiB, and half of sharded-kv.disk.free-bytes-min must stay free.";
                throw new StoreException(StoreFailure.DiskFull, path, reason, new DiskFullException(reason));
            }

            promised = others + after;
        }
    }

    /// <summary>The room of one file, until it is written or given up. One caller at a time.</summary>
    internal sealed class Claimed(DiskBudget room, string path, string purpose) : IDisposable
    {
        private long left;
        private long written;
        private long writing;

        /// <summary>Call it before each write: the size was an estimate, and others use the disk too.</summary>
        /// <exception cref="StoreException">As in <see cref="Claim"/>.</exception>
        public void Take(long bytes)
        {
            written += writing;
            Promise(Math.Max(left - writing, bytes));
            writing = bytes;
        }

        public void Dispose() => Promise(0);

        internal void Promise(long bytes)
        {
            room.Exchange(path, purpose, written, left, bytes);
            left = bytes;
        }
    }
}
