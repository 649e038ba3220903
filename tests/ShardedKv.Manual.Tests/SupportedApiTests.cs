using System.Reflection;
using System.Text.RegularExpressions;

namespace ShardedKv.Manual.Tests;

/// <summary>The page of the supported API lists exactly the public types.</summary>
public sealed partial class SupportedApiTests
{
    private static readonly string[] Public = [..
        from project in Directory.GetDirectories(Path.Combine(Pages.Root, "src"))
        where File.Exists(Path.Combine(project, "PublicAPI.Shipped.txt"))
        from type in Assembly.Load(Path.GetFileName(project)).GetExportedTypes()
        where !type.IsNested
        select type.FullName!.Replace("`1", "<T>").Replace("`2", "<,>")];

    private static readonly string[] Listed = [..
        from row in Row().Matches(File.ReadAllText(Path.Combine(Pages.Docs, "supported-api.md")))
        from type in row.Groups["type"].Captures
        select $"{row.Groups["namespace"].Value}.{type.Value}"];

    [Fact]
    public void Every_public_type_is_listed() => AssertNone(
        Public.Except(Listed), "Make these types internal, or list them in src/docs/supported-api.md");

    [Fact]
    public void Every_listed_type_is_public()
    {
        Assert.NotEmpty(Listed);
        AssertNone(Listed.Except(Public), "These listed types are internal or do not exist");
    }

    /// <summary>Unlike <c>Assert.Empty</c>, it prints every finding in full.</summary>
    private static void AssertNone(IEnumerable<string> findings, string advice)
    {
        var all = findings.Distinct().ToArray();
        Assert.True(all.Length == 0, $"{advice}:\n{string.Join('\n', all)}");
    }

    /// <summary>A table row that begins with a namespace and a list of types.</summary>
    [GeneratedRegex(
        @"^\| `(?<namespace>ShardedKv[\w.]*)` \|(?: `(?<type>\w+(?:<[T,]>)?)`,?)+ \|", RegexOptions.Multiline)]
    private static partial Regex Row();
}
