namespace ShardedKv.Storage.Sqlite.Vfs;

internal enum FileOperation
{
    Read,
    Write,
    Sync,
}
