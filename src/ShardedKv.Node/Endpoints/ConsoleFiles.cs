using System.Collections.Frozen;
using System.Reflection;
using System.Security.Cryptography;

namespace ShardedKv.Node.Endpoints;

/// <summary>The console's page, styles and scripts: the folder <c>Console</c>, which is inside this assembly.</summary>
internal static class ConsoleFiles
{
    public const string Page = "index.html";

    private const string Prefix = "console/";

    private static readonly Lazy<FrozenDictionary<string, ConsoleFile>> _all = new(() => typeof(ConsoleFiles).Assembly.GetManifestResourceNames()
        .Where(name => name.StartsWith(Prefix, StringComparison.Ordinal))
        .ToFrozenDictionary(name => name[Prefix.Length..], Load, StringComparer.Ordinal));

    /// <param name="name">With slashes between folders. Empty: the page.</param>
    /// <returns>Null: there is none.</returns>
    public static ConsoleFile? Find(string name) => _all.Value.GetValueOrDefault(name.Length == 0 ? Page : name);

    private static ConsoleFile Load(string resource)
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream(resource)!;
        var content = new byte[stream.Length];
        stream.ReadExactly(content);
        return new ConsoleFile(content, MediaTypeOf(resource), $"\"{Convert.ToHexStringLower(SHA256.HashData(content).AsSpan(0, 8))}\"");
    }

    private static string MediaTypeOf(string name) => Path.GetExtension(name) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".svg" => "image/svg+xml",
        var other => throw new InvalidOperationException($"No media type is known for the console file type {other}."),
    };
}

/// <param name="Tag">Its ETag, which changes with the content.</param>
internal sealed record ConsoleFile(ReadOnlyMemory<byte> Content, string MediaType, string Tag);
