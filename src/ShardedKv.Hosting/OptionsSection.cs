using Microsoft.Extensions.Configuration;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Hosting;

/// <summary>Options as an application's configuration has them.</summary>
internal static class OptionsSection
{
    /// <exception cref="SettingsException">A key is unknown, or a value is of another kind.</exception>
    public static ShardedKvOptions Read(IConfiguration section)
    {
        var options = new ShardedKvOptions();
        foreach (var entry in section.GetChildren())
        {
            switch (entry.Key.ToUpperInvariant())
            {
                case "NODENAME":
                    options.NodeName = entry.Value;
                    break;
                case "DATADIRECTORY":
                    options.DataDirectory = entry.Value;
                    break;
                case "ZONE":
                    options.Zone = entry.Value;
                    break;
                case "PREFERREDLEADERZONE":
                    options.PreferredLeaderZone = entry.Value;
                    break;
                case "TEMPORARY":
                    options.Temporary = Switch(entry);
                    break;
                case "READONLY":
                    options.ReadOnly = Switch(entry);
                    break;
                case "REFUSEWRITES":
                    options.RefuseWrites = Switch(entry);
                    break;
                case "GROUPS":
                    options.Groups = Number(entry);
                    break;
                case "SHARDS":
                    options.Shards = Number(entry);
                    break;
                case "REPLICATIONFACTOR":
                    options.ReplicationFactor = Number(entry);
                    break;
                case "BOOTSTRAP":
                    options.Bootstrap = ReadBootstrap(entry);
                    break;
                case "SETTINGS":
                    foreach (var (path, value) in entry.AsEnumerable(makePathsRelative: true).Where(setting => setting.Value is not null))
                    {
                        options.Settings[path.Replace(':', '.')] = value!;
                    }

                    break;
                default:
                    var names = typeof(ShardedKvOptions).GetProperties().Select(option => option.Name);
                    throw new SettingsException(
                        entry.Path,
                        $"is not an option of the store. The options are {string.Join(", ", names)}; "
                        + "put any other sharded-kv setting under Settings");
            }
        }

        return options;
    }

    private static bool Switch(IConfigurationSection entry) =>
        bool.TryParse(entry.Value, out var isOn)
            ? isOn
            : throw new SettingsException(entry.Path, $"must be true or false, but is '{entry.Value}'");

    private static int Number(IConfigurationSection entry) =>
        int.TryParse(entry.Value, out var number)
            ? number
            : throw new SettingsException(entry.Path, $"must be a whole number, but is '{entry.Value}'");

    private static KvBootstrap ReadBootstrap(IConfigurationSection section) =>
        string.Equals(section.Value, nameof(KvBootstrap.Alone), StringComparison.OrdinalIgnoreCase) ? KvBootstrap.Alone
        : section.GetSection("Nodes").GetChildren().Select(node => node.Value ?? "").ToArray() is { Length: > 0 } nodes ? KvBootstrap.Nodes(nodes)
        : section["Service"] is { } service ? KvBootstrap.FromDiscovery(service, Number(section.GetSection("Total")), section["PortName"], section["Method"])
        : section["Total"] is not null ? KvBootstrap.FromCluster(Number(section.GetSection("Total")), section["Role"])
        : throw new SettingsException(
            section.Path,
            $"must be {nameof(KvBootstrap.Alone)}, or contain either Nodes (a list of \"name@host:port\"), "
            + "or Total with the Role of the cluster members or the Service to look up");
}
