using System.Text.Json;
using System.Text.RegularExpressions;

namespace ShardedKv.Architecture.Tests;

/// <summary>The scripts in .ci run what tests/stages.txt selects. These tests keep a new or renamed test from dropping
/// out of its stage unnoticed.</summary>
public sealed class StageTests
{
    private static readonly string Tests = Path.Combine(Repository.Root, "tests");

    /// <summary>The folders of the test projects, by the names that the table gives them.</summary>
    private static readonly Dictionary<string, string> Folders = new[] { Tests, Path.Combine(Tests, "samples") }
        .SelectMany(parent => Directory.EnumerateDirectories(parent, "*.Tests"))
        .Where(folder => Directory.EnumerateFiles(folder, "*.csproj").Any())
        .ToDictionary(folder => ShortName(Path.GetFileName(folder)));

    private static readonly Line[] Lines =
        [.. RowsOf("stages.txt").Select(columns => new Line(columns[0], columns[1], columns[2..]))];

    [Fact]
    public void Every_test_project_ends_with_one_line_for_all_its_other_tests() => Assert.All(Folders.Keys, project =>
    {
        var lines = Lines.Where(line => line.Subject == project).ToList();

        Assert.True(lines is [.., { Words: ["*"] }], $"The last line of {project} in stages.txt must have only a *.");
        Assert.Single(lines, line => line.Words.Contains("*"));
    });

    [Fact]
    public void Every_name_selects_something() => Assert.All(Folders, project =>
    {
        var sources = Directory.EnumerateFiles(project.Value, "*.cs", SearchOption.AllDirectories)
            .Select(File.ReadAllText)
            .ToList();
        var names = Lines.Where(line => line.Subject == project.Key).SelectMany(line => line.Words);

        Assert.All(names.Where(word => char.IsUpper(word[0])), name => Assert.True(
            sources.Exists(new Regex($@"(namespace \S+\.|class |void |Task ){name}").IsMatch),
            $"stages.txt names {name}, but {project.Key} has no such folder, class or method."));
    });

    [Fact]
    public void The_lines_of_the_readme_are_the_short_tests_of_its_solution_filter()
    {
        var lines = Lines.Where(line => line.Stage == "readme").ToList();
        var filtered = EssentialProjects().Where(project => project.EndsWith(".Tests", StringComparison.Ordinal));

        Assert.Equal(filtered.Select(ShortName).Order(), lines.Select(line => line.Subject).Order());
        Assert.All(lines, line => Assert.Equal(["short"], line.Words));
    }

    [Fact]
    public void The_readme_builds_every_project_of_the_product() =>
        Assert.Empty(Repository.Projects.Keys.Except(EssentialProjects()));

    [Fact]
    public void The_projects_that_the_gate_runs_are_those_that_have_a_budget()
    {
        var run = Lines.Where(line => line.Stage is "readme" or "gate").Select(line => line.Subject).Distinct();

        Assert.Equal(run.Order(), RowsOf("budgets.txt").Select(columns => ShortName(columns[0])).Order());
    }

    [Fact]
    public void The_page_about_tests_says_when_each_part_is_needed()
    {
        var page = File.ReadAllText(Path.Combine(Tests, "README.md"));

        Assert.All(
            Lines.Select(line => line.Stage).Except(["readme", "gate"]),
            part => Assert.Contains($"| `{part}` |", page, StringComparison.Ordinal));
    }

    private static string ShortName(string project) => project.Replace("ShardedKv.", "").Replace(".Tests", "");

    private static IEnumerable<string[]> RowsOf(string file) => File.ReadLines(Path.Combine(Tests, file))
        .Where(line => line.Length > 0 && line[0] != '#')
        .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));

    private static string[] EssentialProjects()
    {
        using var filter = JsonDocument.Parse(File.ReadAllText(Path.Combine(Tests, "Essential.slnf")));
        var paths = filter.RootElement.GetProperty("solution").GetProperty("projects").EnumerateArray();
        return [.. paths.Select(path => path.GetString()!.Split('\\')[^2])];
    }

    /// <param name="Subject">A test project, or the first word of a command.</param>
    private sealed record Line(string Stage, string Subject, string[] Words);
}
