using System.Collections.Immutable;
using Akka.Configuration;
using Hocon;
using ShardedKv.Actors.AkkaAdapter;

namespace ShardedKv.Node.Settings;

/// <summary>What contradicts itself in a node's file, or stands there for nobody, though a node may well run with it.</summary>
internal static class SettingsWarnings
{
    private const string Nodes = "sharded-kv.bootstrap.nodes";

    /// <summary>The sections that this program reads. What stands beside them is the writer's own, to be taken up by substitutions.</summary>
    private static readonly string[] _sections = ["akka", "sharded-kv"];

    /// <param name="file">As its writer left it.</param>
    /// <param name="config">The same with all defaults.</param>
    /// <param name="bootstrap">"name@host:port" each; others are refused elsewhere.</param>
    /// <param name="node">This node's name.</param>
    public static ImmutableArray<string> Of(HoconObject file, Config config, IEnumerable<string> bootstrap, string node) =>
        [.. Unread(file), .. Addresses(config, bootstrap, node)];

    private static IEnumerable<string> Unread(HoconObject file)
    {
        foreach (var (key, field) in file)
        {
            if (key == "akka" && field.Value.TryGetObject(out var akka))
            {
                var named = Texts(field.Value).ToHashSet(StringComparer.Ordinal);
                foreach (var path in SettingsTree.Leaves(akka, key).Where(path => !KnownSettings.All.Has(path) && !IsIn(named, path)))
                {
                    yield return $"{path}: "
                        + $"this setting is unknown and has no effect{DidYouMean(KnownSettings.All.Nearest(path))}";
                }
            }
            else if (!_sections.Contains(key) && _sections.FirstOrDefault(section => IsMisspelt(key, section)) is { } meant)
            {
                yield return $"{key}: this section is unknown and has no effect{DidYouMean(meant)}";
            }
        }
    }

    /// <summary>A sentence's end.</summary>
    public static string DidYouMean(string? name) => name is null ? "." : $"; did you mean {name}?";

    private static bool IsMisspelt(string key, string section) => KnownSettings.Distance(key.ToLowerInvariant(), section) <= (section.Length > 5 ? 2 : 1);

    /// <summary>A dispatcher, a transport or a plugin of the writer's own is known by its path, which another setting names.</summary>
    private static bool IsIn(HashSet<string> named, string path)
    {
        for (var end = path.LastIndexOf('.'); end > 0; end = path.LastIndexOf('.', end - 1))
        {
            if (named.Contains(path[..end]))
            {
                return true;
            }
        }

        return false;
    }

    private static IEnumerable<string> Texts(HoconValue value) =>
        value.TryGetObject(out var section) ? section.Values.SelectMany(field => Texts(field.Value))
        : value.TryGetArray(out var items) ? items.SelectMany(Texts)
        : value.TryGetString(out var text) ? [text]
        : [];

    /// <summary>The others look for this node where bootstrap.nodes says, and what it does not listen on by that name does not reach it.</summary>
    private static IEnumerable<string> Addresses(Config config, IEnumerable<string> bootstrap, string node)
    {
        var address = $"{ClassicTransport.AnnouncedHost(config)}:{ClassicTransport.AnnouncedPort(config)}";
        var nodes = bootstrap.Select(text => text.Split('@', 2)).Where(parts => parts.Length == 2).ToArray();
        foreach (var parts in nodes)
        {
            if (parts[0] == node && parts[1] != address)
            {
                yield return $"{Nodes} has {node} at {parts[1]}, but {ClassicTransport.Section} has it at {address}. "
                    + "The other nodes will connect to the wrong address, and the status will show it. "
                    + "Use the same host and port in both.";
            }
            else if (parts[0] != node && parts[1] == address)
            {
                yield return $"{Nodes} has {parts[0]} at {address}, but this node, {node}, listens there. "
                    + "Check this node's name, and give each node a different address.";
            }
        }

        foreach (var shared in nodes.GroupBy(parts => parts[1]).Where(shared => shared.Count() > 1))
        {
            yield return $"{Nodes} has {string.Join(" and ", shared.Select(parts => parts[0]))} at the same address, {shared.Key}.";
        }
    }
}
