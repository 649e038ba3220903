using System.Text.Encodings.Web;
using System.Text.Json;
using Akka.Configuration;
using ShardedKv.Actors;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Hosting;

/// <summary>Options as HOCON: only what they say, so that everything else stays as the application has it.</summary>
internal static class OptionsConfig
{
    private const string Root = "sharded-kv";

    /// <exception cref="SettingsException">A setting is not one of the store's.</exception>
    public static Config Of(ShardedKvOptions options)
    {
        var said = new List<(string Path, string Value)>();
        Add("node.name", options.NodeName);
        Add("node.data-directory", options.DataDirectory);
        Add("node.zone", options.Zone);
        Add("preferred-leader-zone", options.PreferredLeaderZone);
        Add("node.temporary", Switch(options.Temporary));
        Add("node.read-only", Switch(options.ReadOnly));
        Add("node.refuse-writes", Switch(options.RefuseWrites));
        Add("groups", options.Groups?.ToString());
        Add("shards", options.Shards?.ToString());
        Add("replication-factor", options.ReplicationFactor?.ToString());
        foreach (var (path, value) in options.Settings)
        {
            Add(Known(path), value);
        }

        return Parse(string.Join('\n', said.Select(setting => $"{Root}.{setting.Path} = {setting.Value}"))
            + (options.Bootstrap is { } bootstrap ? $"\n{Root}.bootstrap.nodes = {List(bootstrap)}" : ""));

        void Add(string path, string? value)
        {
            if (value is not null)
            {
                said.Add((path, Quoted(value)));
            }
        }
    }

    /// <summary>What was decided for the settings that nobody has made.</summary>
    public static Config Of(NodePlan plan) => Parse($"""
        {Root}.node.name = {Quoted(plan.Node)}
        {Root}.node.data-directory = {Quoted(plan.DataDirectory)}
        {Root}.bootstrap.nodes = {List(plan.Nodes)}
        """);

    private static string? Switch(bool? option) => option is { } isOn ? isOn ? "on" : "off" : null;

    private static Config Parse(string text) => ConfigurationFactory.ParseString(text);

    // Empty where the nodes are found later: a list that stands elsewhere is not meant then.
    private static string List(KvBootstrap bootstrap) => List(bootstrap is KvBootstrap.OfNodes nodes ? nodes.Named : []);

    private static string List(IEnumerable<string> texts) => $"[{string.Join(", ", texts.Select(Quoted))}]";

    private static string Quoted(string text) => $"\"{JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";

    private static string Known(string path)
    {
        var defaults = ShardedKvExtension.DefaultConfig();
        return path == "journal.segmented-log.directory" || (path.Trim().Length > 0 && defaults.HasPath($"{Root}.{path}") && !defaults.GetValue($"{Root}.{path}").IsObject())
            ? path
            : throw new SettingsException(
                $"{nameof(ShardedKvOptions)}.{nameof(ShardedKvOptions.Settings)}",
                $"'{path}' is not a setting in the section {Root}; give the path relative to that section, "
                + "such as raft.tick");
    }
}
