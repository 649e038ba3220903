namespace ShardedKv.Cli.Backups;

/// <param name="KeyBytes">The longest key.</param>
/// <param name="ValueBytes">The longest value.</param>
internal sealed record VerifiedBackup(BackupDirectory Directory, BackupManifest Manifest, int KeyBytes, int ValueBytes)
{
    /// <summary>By the shards of the backup's cluster.</summary>
    public required IReadOnlyDictionary<int, OtherPlaces> Places { get; init; }

    public bool HasLargeValues { get; init; }

    public BackedUpJournals Journals { get; init; } = new();
}
