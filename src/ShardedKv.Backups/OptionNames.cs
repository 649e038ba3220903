namespace ShardedKv.Backups;

/// <summary>What the caller's own interface calls the options that messages recommend.</summary>
internal sealed record OptionNames(
    string At, string Cluster, string Shards, string Overwrite, string SkipDamaged, string List)
{
    public static readonly OptionNames CommandLine =
        new("--at", "--of-cluster", "--shards", "--overwrite", "--skip-damaged", "`skv backups`");

    public static readonly OptionNames Code = new(
        "RestoreOptions.At", "BackupLocation.Cluster", "RestoreOptions.Shards", "RestoreOptions.Overwrite",
        "RestoreOptions.SkipDamaged", "ListBackupsAsync")
    {
        Users = "RestoreOptions.Users",
        Paused = "RestoreOptions.Paused",
    };

    public string Users { get; init; } = "--users";

    public string Paused { get; init; } = "--paused";
}
