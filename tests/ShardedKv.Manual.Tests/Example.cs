using System.Text.RegularExpressions;

namespace ShardedKv.Manual.Tests;

/// <summary>A block of C# on a page.</summary>
/// <param name="Page">Its path below the repository.</param>
/// <param name="Number">On its page, from 1.</param>
/// <param name="Source">The file that it quotes; null: it stands for itself.</param>
/// <param name="Usings">Of the examples before it on the page, which its reader has seen.</param>
internal sealed partial record Example(string Page, int Number, string? Source, string Code, IEnumerable<string> Usings)
{
    public string Name => $"{Page}, {Number}";

    public static IEnumerable<Example> FindAll() =>
        Pages.All.SelectMany(page => In(Path.GetRelativePath(Pages.Root, page), File.ReadAllText(page)));

    /// <summary>The examples in the manual of the last release, in which a line <c>=== PATH</c> begins each page.
    /// </summary>
    public static IEnumerable<Example> OfLastRelease() => File
        .ReadAllText(Path.Combine(Pages.Root, "tests", "ShardedKv.Manual.Tests", "LastRelease", "examples.txt"))
        .Split("=== ", StringSplitOptions.RemoveEmptyEntries)
        .SelectMany(page => In(page[..page.IndexOf('\n', StringComparison.Ordinal)], page));

    private static IEnumerable<Example> In(string page, string text)
    {
        var blocks = Block().Matches(text).ToArray();
        return blocks.Select((block, at) => new Example(
            page,
            at + 1,
            block.Groups["source"].Value is { Length: > 0 } source ? source : null,
            block.Groups["code"].Value,
            blocks[..at].SelectMany(before => Using().Matches(before.Groups["code"].Value)).Select(name => name.Groups[1].Value).Distinct()));
    }

    [GeneratedRegex("^```csharp *(?<source>[^\n]*)\n(?<code>.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"^using ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Using();
}
