using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Builds a new database from rows in key order. Their table files go straight to the last level, so each row
/// is written once. One caller.</summary>
/// <remarks>The directory has another name until <see cref="Finish"/>, so a store is never half made.</remarks>
internal sealed class RocksLoad : IStoreLoad
{
    private readonly string path;
    private readonly RocksDatabase database;
    private readonly ShardTotals sizes = new();
    private readonly TableFile?[] files = new TableFile?[(int)KeySpace.Large + 1];
    private bool hasLarge;
    private bool isFinished;

    /// <param name="path">Of the store to be, in a directory that exists.</param>
    public RocksLoad(string path, StoreMemory memory)
    {
        this.path = path;
        DeleteUnfinished(path);
        PrivateFiles.CreateDirectory(path + Durably.UnfinishedSuffix);
        try
        {
            database = RocksDatabase.Create(path + Durably.UnfinishedSuffix, memory);
        }
        catch
        {
            DeleteUnfinished(path);
            throw;
        }
    }

    public static void DeleteUnfinished(string path) => StorePaths.Delete(path + Durably.UnfinishedSuffix);

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        sizes.Add(key, ShardSize.Of(key, value.Length));
        Put(KeySpace.Rows, key, value);
        if (RocksRows.IsLarge(value.Length))
        {
            hasLarge = true;
            Put(KeySpace.Large, key, value);
        }
    }

    /// <summary>Changes rows that were added before. Later rows must still lie above all of them.</summary>
    /// <param name="lengthBefore">Of a key's value without these changes; null if it had none.</param>
    public void Change(TableChanges changes, Func<byte[], int?> lengthBefore)
    {
        if (changes.IsEmpty)
        {
            return;
        }

        foreach (var entry in changes.Entries)
        {
            sizes.Add(entry.Key, ShardSize.Change(entry.Key, lengthBefore(entry.Key.ToArray()), entry.Newest.Length));
        }

        sizes.Remove(changes.Ranges);
        IngestAll();
        using var before = hasLarge ? new RocksReader(database) : null;
        changes.WriteTo(FileOf(KeySpace.Rows), before);
        hasLarge |= changes.LargeBytes > 0;
        IngestAll();
    }

    public void Finish(LogPosition applied)
    {
        FileOf(KeySpace.State).PutState(new RocksState(applied, sizes)
        {
            HasLarge = hasLarge,
            Waste = Waste.None with { PeakBytes = sizes.Bytes },
        });
        IngestAll();
        database.Dispose();
        Durably.MoveDirectory(database.Path, path);
        isFinished = true;
    }

    public void Dispose()
    {
        Array.ForEach(files, file => file?.Dispose());
        Array.Clear(files);
        database.Dispose();
        if (!isFinished)
        {
            DeleteUnfinished(path);
        }
    }

    private void Put(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var file = FileOf(space);
        file.PutValue(space, key, value);
        if (file.Bytes >= RocksOptions.TableFileBytes)
        {
            Ingest(space);
        }
    }

    private TableFile FileOf(KeySpace space) => files[(int)space] ??=
        new TableFile(database, Path.Combine(database.Path, $"loading-{(int)space}"), isOfFlush: false);

    private void IngestAll() => Array.ForEach(Enum.GetValues<KeySpace>(), Ingest);

    private void Ingest(KeySpace space)
    {
        using var file = files[(int)space];
        files[(int)space] = null;
        if (file is not null)
        {
            file.Finish();
            database.Ingest(file.Path);
            TableFile.Unlink(file.Path);
        }
    }
}
