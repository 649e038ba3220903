using ShardedKv.Core.Wire;
using ShardedKv.Engine.Integrity;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Sqlite;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Directories;

/// <param name="Replica">Group and replica, as in the directory's name.</param>
/// <param name="Rows">That were read and verified.</param>
/// <param name="Withdrawn">Why the replica fetches another store from its group at the node's next start; null: its store is sound.</param>
internal sealed record StoreFinding(string Replica, long Rows, string? Withdrawn)
{
    /// <summary>The store was withdrawn for damage that it no longer has. A repair puts it back in use.</summary>
    internal bool IsSoundAgain { get; init; }
}

/// <summary>Reads every row of every store of a node that does not run, and withdraws those that are damaged: their replicas keep their journals
/// and fetch another store.</summary>
internal static class StoreRepair
{
    private const int PageRowsMax = 256;

    private static readonly ReadOnlyMemory<byte> First = Array.Empty<byte>();
    private static readonly ReadOnlyMemory<byte> End = new byte[] { 0xFF };

    /// <param name="dataDirectory">Of a node; it is locked meanwhile.</param>
    /// <returns>In the order of the directories' names; lazy, one store at a time.</returns>
    /// <exception cref="DataDirectoryException">The node runs.</exception>
    public static IEnumerable<StoreFinding> Run(string dataDirectory) => Run(dataDirectory, isCheck: false);

    /// <summary>Finds the same, and changes nothing: no store is withdrawn.</summary>
    /// <exception cref="DataDirectoryException">The node runs.</exception>
    public static IEnumerable<StoreFinding> Check(string dataDirectory) => Run(dataDirectory, isCheck: true);

    private static IEnumerable<StoreFinding> Run(string dataDirectory, bool isCheck)
    {
        var root = Path.GetFullPath(dataDirectory);
        using var heldLock = DirectoryDisk.Use(root, () => DirectoryLock.Take(root));
        StoreDirectories.RequireEngines(root);
        var stores = Path.Combine(root, StoreDirectories.Name);
        string[] directories = Directory.Exists(stores) ? Directory.GetDirectories(stores) : [];
        foreach (var directory in directories.Order(StringComparer.Ordinal))
        {
            var finding = Look(directory, isCheck);
            heldLock.HandOverNewFiles();
            yield return finding;
        }
    }

    private static StoreFinding Look(string directory, bool isCheck)
    {
        var (name, first) = (Path.GetFileName(directory), Path.Combine(directory, StoreDirectories.FileName));
        if (WithdrawnStore.ReasonOf(first) is { } before)
        {
            var cause = WithdrawnStore.CauseOf(first);
            if (cause != WithdrawalCause.Mistake)
            {
                var withdrawn = new StoreFinding(name, 0, before);
                return cause == WithdrawalCause.Damage ? LookAgain(withdrawn, first, isCheck) : withdrawn;
            }

            if (!isCheck)
            {
                WithdrawnStore.Unmark(first);
            }
        }

        var (rows, damage) = Examine(first, isCheck);
        if (damage is not null && !isCheck)
        {
            WithdrawnStore.Mark(first, damage);
        }

        return new StoreFinding(name, rows, damage);
    }

    /// <summary>Puts a withdrawn store back in use if its damaged files are intact again. For a group's only replica,
    /// there is no other way to keep the data.</summary>
    private static StoreFinding LookAgain(StoreFinding withdrawn, string first, bool isCheck)
    {
        try
        {
            if (!Path.Exists(ReplicaFiles.StoreOf(first)) || Examine(first, isCheck) is not (var rows, null))
            {
                return withdrawn;
            }

            if (!isCheck)
            {
                WithdrawnStore.Unmark(first);
            }

            return new StoreFinding(withdrawn.Replica, rows, null) { IsSoundAgain = true };
        }
        catch (StoreException)
        {
            // A store that cannot be read for any other reason is not known to be sound either.
            return withdrawn;
        }
    }

    private static (long Rows, string? Damage) Examine(string first, bool isCheck)
    {
        try
        {
            var file = isCheck ? ReplicaFiles.StoreOf(first) : ReplicaFiles.Open(first).Store;
            if (!StorePaths.IsRocksDb(file))
            {
                return !File.Exists(file) ? (0, null) : isCheck ? ReadOnly(file) : Read(file);
            }

            if (!isCheck && FlushFiles.Left(file).Length > 0)
            {
                ReplicaStore.Open(file, new OrderedStoreOptions()).Dispose();
            }

            return ReadRocksDb(file);
        }
        catch (Exception failure) when (failure is CoreFormatException or StoreException { Failure: StoreFailure.Corrupt })
        {
            return (0, failure.Message);
        }
    }

    private static (long Rows, string? Damage) Read(string file)
    {
        var rows = 0L;
        var recount = StateHashes.BeginRecount();
        using var store = ReplicaStore.Open(file, new OrderedStoreOptions());
        using var snapshot = store.Snapshot();
        foreach (var (key, row) in snapshot.Scan(First, End))
        {
            recount.Add(key.Span, row.Span);
            rows++;
        }

        return (rows, Difference(recount));
    }

    /// <summary>An opened store writes to its file, if only to tidy it up; this reads past it.</summary>
    private static (long Rows, string? Damage) ReadOnly(string file)
    {
        var count = 0L;
        var recount = StateHashes.BeginRecount();
        using var reader = new StoreReader(file);
        reader.Begin();
        var deleted = reader.Deleted();
        var rows = new List<KeyValuePair<byte[], byte[]>>();
        byte[] after = [];
        bool isMore;
        do
        {
            rows.Clear();
            isMore = reader.ReadPage(after, after.Length > 0, ScrubReader.End, PageRowsMax, rows);
            foreach (var (key, row) in rows)
            {
                after = key;
                if (deleted.Containing(key) is null)
                {
                    recount.Add(key, row);
                    count++;
                }
            }
        }
        while (isMore);

        return (count, Difference(recount));
    }

    /// <summary>Changes no file, so that no compaction begins in a store that may be damaged.</summary>
    private static (long Rows, string? Damage) ReadRocksDb(string directory)
    {
        using var database = RocksDatabase.OpenToRead(directory, StoreMemory.OfOneStore());
        _ = DataFileCheck.Steps(database).Sum();
        using var reader = new RocksReader(database);
        reader.ReadState();
        var count = 0L;
        var recount = StateHashes.BeginRecount();
        var rows = new List<KeyValuePair<byte[], byte[]>>();
        for (byte[]? next = []; next is not null; count += rows.Count)
        {
            rows.Clear();
            var isMore = reader.ReadPage(next, ScrubReader.End, descending: false, PageRowsMax, rows, int.MaxValue);
            rows.ForEach(row => recount.Add(row.Key, row.Value));
            next = isMore ? [.. rows[^1].Key, 0] : null;
        }

        return (count, Difference(recount));
    }

    private static string? Difference(StateHashes.Recount recount)
    {
        var differing = recount.Differing();
        return differing.IsEmpty ? null : $"the rows of {string.Join(", ", differing)} {WithdrawnStore.WrongHash}";
    }
}
