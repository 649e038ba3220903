namespace ShardedKv.Actors.Settings;

/// <summary>Which engine a node's stores use.</summary>
/// <param name="PrefersRocksDb">False: new stores use SQLite, and none is converted.</param>
internal sealed record EngineSettings(bool PrefersRocksDb, long ConversionBytesPerSecond)
{
    public static EngineSettings Read(SettingsReader read) => new(
        read.Text("store.engine").ToLowerInvariant() switch
        {
            "auto" => true,
            "sqlite" => false,
            var other => throw new SettingsException(
                read.Path("store.engine"), $"must be auto or sqlite, but is '{other}'"),
        },
        read.Bytes("store.conversion-bytes-per-second", 64 * 1_024, 1L << 40));
}
