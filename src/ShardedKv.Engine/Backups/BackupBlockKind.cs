namespace ShardedKv.Engine.Backups;

/// <summary>The kinds of blocks in an export. The numbers are part of the backup format.</summary>
internal enum BackupBlockKind
{
    Header = 1,
    Rows = 2,
    Trailer = 3,
}
