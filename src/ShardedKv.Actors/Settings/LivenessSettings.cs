namespace ShardedKv.Actors.Settings;

/// <summary>The section <c>sharded-kv.liveness</c>.</summary>
/// <param name="ExitAfter">Null: a stand-alone node never ends itself.</param>
internal sealed record LivenessSettings(TimeSpan ShortageMax, TimeSpan? ExitAfter)
{
    /// <exception cref="SettingsException">A value is out of range.</exception>
    public static LivenessSettings Read(SettingsReader read) => new(
        read.Duration("liveness.shortage-max"),
        read.Text("liveness.exit-after") == "off" ? null : read.Duration("liveness.exit-after"));
}
