using System.Text.RegularExpressions;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using ShardedKv.Engine.Meta;
using ShardedKv.Http.Json;

namespace ShardedKv.Actors.Settings;

/// <summary>Lists the settings that a node runs with, for operators.</summary>
internal static partial class SettingsInForce
{
    public const string Hidden = "(hidden)";

    private const string Root = "sharded-kv";

    /// <summary>A value is hidden if its name has one of these. Applications can add settings of their own, such as to
    /// the sections of the journals.</summary>
    private static readonly string[] SecretWords = ["password", "connection-string", "secret", "token", "credential"];

    /// <param name="cluster">Null while the node does not know its cluster.</param>
    /// <param name="hostDefaults">Defaults that go before those of this library.</param>
    public static SettingsDocument Of(
        Config config, Config hostDefaults, ShardedKvSettings settings, MetaState? cluster)
    {
        var defaults = ValuesOf(hostDefaults).UnionBy(ValuesOf(ShardedKvSettings.Defaults), setting => setting.Key)
            .ToDictionary();
        var overruled = (cluster is { Configurations.IsEmpty: false } ? FixedSettings.Overruled(settings, cluster) : [])
            .ToDictionary(setting => $"{Root}.{setting.Name}", setting => setting.Fixed);
        return new SettingsDocument
        {
            Node = settings.Node.Value,
            Settings = [.. ValuesOf(config).UnionBy(defaults, setting => setting.Key)
                .OrderBy(setting => setting.Key, StringComparer.Ordinal)
                .Select(setting => Describe(setting.Key, setting.Value))],
        };

        SettingDocument Describe(string name, string own)
        {
            var value = overruled.GetValueOrDefault(name, own);
            return new SettingDocument
            {
                Name = name,
                Value = value.Length > 0 && IsSecret(name) ? Hidden : UserInUrl().Replace(value, Hidden),
                IsDefault = defaults.GetValueOrDefault(name) == value,
                IgnoredValue = overruled.ContainsKey(name) ? own : null,
            };
        }
    }

    [GeneratedRegex("(?<=://)[^/?#@]+(?=@)")]
    private static partial Regex UserInUrl();

    private static bool IsSecret(string name) =>
        SecretWords.Any(word => name.Contains(word, StringComparison.OrdinalIgnoreCase));

    private static Dictionary<string, string> ValuesOf(Config config) =>
        !config.IsEmpty && config.Root.GetChildObject(Root) is { } section ? Leaves(Root, section).ToDictionary() : [];

    private static IEnumerable<KeyValuePair<string, string>> Leaves(string path, HoconValue value) => value.IsObject()
        ? value.GetObject().Items.SelectMany(item => Leaves($"{path}.{item.Key}", item.Value))
        : [new(path, TextOf(value))];

    private static string TextOf(HoconValue value) => value.IsString() ? value.GetString() ?? ""
        : value.IsObject() ? Hidden
        : $"[{string.Join(", ", value.GetArray().Select(TextOf))}]";
}
