using System.Text.RegularExpressions;

namespace ShardedKv.Manual.Tests;

/// <summary>Each row of the table of faults is backed by a test.</summary>
public sealed partial class FaultTableTests
{
    private static readonly string Page = Path.Combine(Pages.Docs, "faults.md");

    [Fact]
    public void Every_fault_links_to_a_test()
    {
        var text = File.ReadAllText(Page);
        var defined = Definition().Matches(text).Select(link => link.Groups["label"].Value);
        var used = Use().Matches(text).Select(link => link.Groups["label"].Value);

        var rows = text.Split('\n').SkipWhile(line => !line.StartsWith("| Fault |", StringComparison.Ordinal))
            .TakeWhile(line => line.StartsWith('|')).Skip(2).ToArray();

        Assert.NotEmpty(rows);
        Assert.All(rows, row => Assert.Matches(Use(), row));
        Assert.Equal(defined.Order(), used.Distinct().Order());
    }

    [Fact]
    public void Every_test_that_it_names_exists() => Assert.All(Definition().Matches(File.ReadAllText(Page)), link =>
        Assert.Matches(
            $@"\[\w*(Fact|Theory)\b[^{{}};]*?public (async )?(Task|void) {link.Groups["test"].Value}\(",
            File.ReadAllText(Path.Combine(Path.GetDirectoryName(Page)!, link.Groups["file"].Value))));

    /// <summary>In a row: [text][label].</summary>
    [GeneratedRegex(@"\]\[(?<label>[\w-]+)\]")]
    private static partial Regex Use();

    /// <summary>Below the table: [label]: file "test".</summary>
    [GeneratedRegex(@"^\[(?<label>[\w-]+)\]: (?<file>\S+) ""(?<test>\w+)""$", RegexOptions.Multiline)]
    private static partial Regex Definition();
}
