using Akka.Configuration;
using ShardedKv.Actors.Certificates;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Settings;

/// <summary>The settings that name files and directories, as <see cref="GivenPath"/> understands them.</summary>
internal static class PathSettings
{
    public const string DataDirectory = "sharded-kv.node.data-directory";

    /// <summary>Those that <see cref="DataPlaces"/> does not look for.</summary>
    private static readonly string[] Others =
    [
        "sharded-kv.backup.target",
        "sharded-kv.backup.encryption-key-file",
        "sharded-kv.security.audit-file",
        .. from section in (string[])[TlsSettings.Section, CertificatePurpose.HttpsServer.Section]
           from file in (string[])["certificate", "key", "authority"]
           select $"{section}.{file}",
    ];

    private static readonly string[] All = [DataDirectory, $"{SegmentedLogSettings.Section}.directory", .. Others];

    /// <exception cref="SettingsException">The path cannot be expanded.</exception>
    public static string Expand(string setting, string text)
    {
        var given = GivenPath.Of(text);
        return given.Fault is { } fault ? throw new SettingsException(setting, fault) : given.Path;
    }

    /// <summary>Makes the relative paths of keys, certificates and backups begin at the content root. One that exists
    /// in the working directory stays there, as in earlier releases.</summary>
    /// <returns>The settings that change.</returns>
    public static IEnumerable<(string Setting, string Path)> InContentRoot(Config config, DataPlaces places) =>
        from setting in Others
        let text = config.GetString(setting, "")?.Trim() ?? ""
        where text.Length > 0 && !text.Contains(':', StringComparison.Ordinal) && !Path.IsPathRooted(text)
        where GivenPath.Of(text) == new GivenPath(text) && !Path.Exists(Path.Join(places.WorkingDirectory, text))
        select (setting, Path.Join(places.ContentRoot, text));

    /// <summary>One for each path that is taken literally because it has data.</summary>
    public static IEnumerable<string> Warnings(Config config) =>
        from setting in All
        let warning = GivenPath.Of(config.GetString(setting, "")?.Trim() ?? "").Warning
        where warning is not null
        select $"{setting}: {warning}.";
}
