namespace ShardedKv.Core.Backups;

/// <summary>The numbers are in the format.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum BackupBlockKind
{
    Header = 1,
    Rows = 2,
    Trailer = 3,
}
