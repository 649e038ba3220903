using System.Diagnostics;
using System.Text.RegularExpressions;

namespace ShardedKv.Simulation.Mutations;

/// <summary>Unit tests against one mutant.</summary>
internal static partial class MutantTests
{
    /// <returns>Found only where a test has failed: a run that breaks for another reason, or has no tests, shows nothing.</returns>
    public static MutantVerdict Run(string assembly, Mutation mutation)
    {
        string[] arguments = ["test", assembly, "--filter", $"FullyQualifiedName~{mutation.FoundBy}"];
        using var tests = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["DOTNET_CLI_UI_LANGUAGE"] = "en", [MutationSwitches.Variable] = mutation.Name },
        })!;
        var errors = tests.StandardError.ReadToEndAsync();
        var output = tests.StandardOutput.ReadToEnd() + errors.GetAwaiter().GetResult();
        tests.WaitForExit();
        return FailedTest().Match(output) is { Success: true } failed
            ? new MutantVerdict.Found($"unit test {failed.Groups["name"].Value}", null, "")
            : new MutantVerdict.Survived(0);
    }

    [GeneratedRegex(@"^\s*Failed ShardedKv[\w.]*\.(?<name>\w+)", RegexOptions.Multiline)]
    private static partial Regex FailedTest();
}
