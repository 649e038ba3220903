using System.Reflection;
using Hocon;
using ShardedKv.Actors.AkkaAdapter;

namespace ShardedKv.Node.Settings;

/// <summary>The settings that somebody reads: all that stand in the reference configurations (*.conf) of the program's own parts and of its actor runtime. A few
/// sections are open, because whoever writes the file chooses the names in them.</summary>
internal sealed class KnownSettings
{
    /// <summary>More different letters than this, and a name is another one, not a misspelt one.</summary>
    private const int DistanceMax = 3;

    /// <summary>What a stand-alone node runs on.</summary>
    private static readonly string[] _parts =
        ["Akka", "Akka.Remote", "Akka.Persistence", "Akka.Persistence.Sql", "ShardedKv.Actors", "ShardedKv.Node"];

    private static readonly string[] _openSections =
    [
        "akka.actor.deployment", "akka.actor.mailbox", "akka.actor.serialization-bindings", "akka.actor.serialization-identifiers",
        "akka.actor.serialization-settings", "akka.actor.serializers", "akka.coordinated-shutdown.phases", "akka.persistence.journal",
        "akka.persistence.journal-plugin-fallback", "akka.persistence.query", "akka.persistence.snapshot-store",
    ];

    /// <summary>Has every key of the section for TCP, too; nobody means it.</summary>
    private const string Udp = $"{ClassicTransport.UdpSection}.";

    private static readonly Lazy<KnownSettings> _all = new(() => new KnownSettings(_parts.SelectMany(References)));

    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly HashSet<string> _open = new(_openSections, StringComparer.Ordinal);

    /// <param name="references">Texts in HOCON.</param>
    public KnownSettings(IEnumerable<string> references)
    {
        foreach (var reference in references)
        {
            if (HoconParser.Parse(reference).Value.TryGetObject(out var root))
            {
                Add(root, "");
            }
        }
    }

    public static KnownSettings All => _all.Value;

    /// <param name="path">Keys with dots between them.</param>
    public bool Has(string path)
    {
        if (_names.Contains(path))
        {
            return true;
        }

        // Every dispatcher takes what any dispatcher takes, whatever of it its own defaults name.
        for (var end = path.LastIndexOf('.'); end > 0; end = path.LastIndexOf('.', end - 1))
        {
            var section = path[..end];
            if (_open.Contains(section) || section.EndsWith("-dispatcher", StringComparison.Ordinal))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>What was probably meant: the name with the fewest other letters, or else the one or two that have the same keys in the same order and more between them.</summary>
    /// <returns>Null when there is none.</returns>
    public string? Nearest(string path)
    {
        var near = _names.Select(name => (Name: name, Distance: Distance(path, name))).Where(name => name.Distance <= DistanceMax)
            .OrderBy(name => name.Distance).ThenBy(name => name.Name, StringComparer.Ordinal).FirstOrDefault();
        if (near.Name is not null)
        {
            return near.Name;
        }

        var keys = path.Split('.');
        var longer = _names.Where(name => !name.StartsWith(Udp, StringComparison.Ordinal) && IsWithin(keys, name.Split('.'))).Take(3).ToArray();
        return longer.Length is 1 or 2 ? string.Join(" or ", longer.Order(StringComparer.Ordinal)) : null;
    }

    /// <summary>Letters to insert, remove or replace (Levenshtein).</summary>
    internal static int Distance(string left, string right)
    {
        if (Math.Abs(left.Length - right.Length) > DistanceMax)
        {
            return int.MaxValue;
        }

        var row = Enumerable.Range(0, right.Length + 1).ToArray();
        for (var i = 1; i <= left.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= right.Length; j++)
            {
                var cost = Math.Min(Math.Min(row[j], row[j - 1]) + 1, diagonal + (left[i - 1] == right[j - 1] ? 0 : 1));
                (diagonal, row[j]) = (row[j], cost);
            }
        }

        return row[^1];
    }

    private static bool IsWithin(string[] keys, string[] longer)
    {
        var found = 0;
        foreach (var key in longer)
        {
            found += found < keys.Length && keys[found] == key ? 1 : 0;
        }

        return found == keys.Length;
    }

    private static IEnumerable<string> References(string part)
    {
        var assembly = Assembly.Load(part);
        foreach (var name in assembly.GetManifestResourceNames().Where(name => name.EndsWith(".conf", StringComparison.Ordinal)))
        {
            using var reader = new StreamReader(assembly.GetManifestResourceStream(name)!);
            yield return reader.ReadToEnd();
        }
    }

    private void Add(HoconObject section, string prefix)
    {
        foreach (var (key, field) in section)
        {
            var path = prefix + key;
            if (!field.Value.TryGetObject(out var inner))
            {
                _names.Add(path);
            }
            else if (inner.IsEmpty)
            {
                _open.Add(path);
            }
            else
            {
                Add(inner, path + ".");
            }
        }
    }
}
