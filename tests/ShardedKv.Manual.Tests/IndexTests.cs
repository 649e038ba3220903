using System.Text.RegularExpressions;

namespace ShardedKv.Manual.Tests;

/// <summary>Readers and scripts can find the pages that they need.</summary>
public sealed partial class IndexTests
{
    [Fact]
    public void The_index_links_to_every_page()
    {
        var index = File.ReadAllText(Path.Combine(Pages.Docs, "README.md"));
        var pages = Directory.GetFiles(Pages.Docs, "*.md").Select(Path.GetFileName).Except(["README.md"]);

        Assert.All(pages, page => Assert.Contains($"]({page})", index, StringComparison.Ordinal));
    }

    /// <summary>Words are counted as <c>wc -w</c> does. If this fails, remove what a reader does not need to do a task,
    /// or move it to the code. Do not compress sentences.</summary>
    [Fact]
    public void The_manual_is_short_enough_to_be_read()
    {
        const int WordsMax = 32_000;

        var words = Directory.GetFiles(Pages.Docs, "*.md")
            .Sum(page => File.ReadAllText(page).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Length);

        Assert.InRange(words, 1, WordsMax);
    }

    /// <summary>Packing keeps only the text of a relative link, so that text has to tell where the page is.</summary>
    [Fact]
    public void The_readme_of_a_package_uses_paths_as_the_text_of_its_links()
    {
        var readmes = Directory.GetDirectories(Path.Combine(Pages.Root, "src"))
            .SelectMany(folder => Directory.GetFiles(folder, "*.csproj"))
            .Where(project => File.ReadAllText(project).Contains("<IsPackable>true", StringComparison.Ordinal))
            .Select(project => Path.Combine(Path.GetDirectoryName(project)!, "README.md"))
            .ToArray();

        Assert.NotEmpty(readmes);
        Assert.All(readmes, readme =>
        {
            var links = RelativeLink().Matches(File.ReadAllText(readme));
            Assert.NotEmpty(links);
            Assert.All(links, link => Assert.Equal(
                Path.GetFullPath(link.Groups["target"].Value, Path.GetDirectoryName(readme)!),
                Path.GetFullPath(link.Groups["text"].Value, Pages.Root)));
        });
    }

    /// <summary>If the script found no commit, the gate would skip the upgrade from the last release.</summary>
    [Fact]
    public void The_upgrade_script_reads_the_page_that_lists_the_format_versions()
    {
        var script = File.ReadAllText(Path.Combine(Pages.Root, "tests", "upgrades", "older.sh"));

        Assert.Contains("src/docs/upgrades.md", script, StringComparison.Ordinal);
        Assert.Matches(
            @"(?m)^\| `[0-9a-f]{7,40}` \|.*\| yes \|$", File.ReadAllText(Path.Combine(Pages.Docs, "upgrades.md")));
    }

    [GeneratedRegex(@"\[(?<text>[^\]]+)\]\((?!https?:)(?<target>[^)]+)\)")]
    private static partial Regex RelativeLink();
}
