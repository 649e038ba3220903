using Akka.Configuration;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Node.Security;

/// <summary>The section <c>sharded-kv.security</c> of a stand-alone node, which stand-alone.conf describes.</summary>
/// <param name="AuditFile">Null if the audit log goes to the node's log.</param>
internal sealed record SecuritySettings(bool RequiresLogin, TimeSpan SessionLifetime, string? AuditFile)
{
    public const string Section = "sharded-kv.security";

    /// <exception cref="SettingsException">A value is out of range.</exception>
    public static SecuritySettings Read(Config config)
    {
        // Programs that make their own NodeSettings do not have the defaults of stand-alone.conf.
        if (!config.HasPath(Section))
        {
            return new(RequiresLogin: false, TimeSpan.FromHours(12), AuditFile: null);
        }

        var read = new SettingsReader(config, Section);
        var lifetime = read.Duration("session-lifetime");
        if (lifetime < TimeSpan.FromSeconds(5) || lifetime > TimeSpan.FromDays(30))
        {
            throw new SettingsException(read.Path("session-lifetime"), "must be from 5s to 30d");
        }

        return new(
            read.Switch("require-login"),
            lifetime,
            read.FilePath("audit-file") is { Length: > 0 } file ? Path.GetFullPath(file) : null);
    }
}
