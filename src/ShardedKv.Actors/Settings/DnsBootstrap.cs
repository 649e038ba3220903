using System.Globalization;
using System.Net;

namespace ShardedKv.Actors.Settings;

/// <summary>The settings by which nodes find each other under one DNS name.</summary>
/// <param name="Port">The port of every node's actor system. Null if the setting names none.</param>
/// <param name="NodeCount">The number of nodes at the first start. Null if unset, which only a client may be.</param>
internal sealed record DnsBootstrap(string Name, int? Port, int? NodeCount)
{
    public const string NamePath = "sharded-kv." + NameKey;

    public const string CountPath = "sharded-kv." + CountKey;

    public const int NodesMax = 1_000;

    private const string NameKey = "bootstrap.dns-name";
    private const string CountKey = "bootstrap.node-count";
    private const int NameLengthMax = 253;
    private const int LabelLengthMax = 63;

    /// <summary>Whether the name is that of SRV records, which start with an underscore (RFC 2782).</summary>
    public bool IsService => Name.StartsWith('_');

    /// <returns>Null if no DNS name is set.</returns>
    /// <exception cref="SettingsException">The name or the count is invalid.</exception>
    public static DnsBootstrap? Read(SettingsReader read)
    {
        var text = read.Text(NameKey);
        int? count = read.Text(CountKey).Length == 0 ? null : read.Int(CountKey, 1, NodesMax);
        if (text.Length == 0)
        {
            return count is null ? null : throw new SettingsException(
                CountPath, $"has no effect without {NamePath}; set that too, or remove the count");
        }

        var parts = text.Split(':', 2);
        var port = parts.Length == 2 ? PortIn(parts[1]) : null;
        if (!IsName(parts[0]) || (parts.Length == 2 && port is null))
        {
            throw new SettingsException(
                NamePath, $"'{text}' is not one DNS name with an optional port, such as \"skv\" or \"skv:9080\"");
        }

        var dns = new DnsBootstrap(parts[0], port, count);
        return dns is { IsService: true, Port: not null }
            ? throw new SettingsException(NamePath, $"'{text}' names SRV records, which have ports; remove the port")
            : dns;
    }

    /// <exception cref="SettingsException">The count is not set.</exception>
    public int RequireNodeCount() => NodeCount ?? throw new SettingsException(
        CountPath,
        $"must be set when {NamePath} is; give the number of nodes at the cluster's first start, such as 3");

    private static int? PortIn(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port)
        && port is > 0 and <= IPEndPoint.MaxPort ? port : null;

    private static bool IsName(string text)
    {
        var name = text.EndsWith('.') ? text[..^1] : text;
        return name.Length <= NameLengthMax && name.Split('.').All(label =>
            label.Length is > 0 and <= LabelLengthMax
            && label.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_'));
    }
}
