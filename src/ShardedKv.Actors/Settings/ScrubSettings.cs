namespace ShardedKv.Actors.Settings;

/// <summary>Settings section <c>sharded-kv.store.scrub</c>.</summary>
/// <param name="BytesPerSecond">Of keys and values, of the whole node, since one store is scrubbed at a time.</param>
/// <param name="Interval">Between the beginnings of two passes over one store, at least.</param>
internal sealed record ScrubSettings(long BytesPerSecond, TimeSpan Interval)
{
    /// <returns>Null: stores are not scrubbed. The interval is checked all the same: it would be found wrong on the day that somebody needs it.</returns>
    /// <exception cref="SettingsException">A value is missing or out of range.</exception>
    public static ScrubSettings? Read(SettingsReader read)
    {
        const string rate = "store.scrub.bytes-per-second";
        var interval = read.Duration("store.scrub.interval");
        return read.Text(rate) == "off" ? null : new ScrubSettings(read.Bytes(rate, 1_024, 1L << 40), interval);
    }
}
