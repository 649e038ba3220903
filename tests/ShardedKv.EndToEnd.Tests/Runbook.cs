using System.Diagnostics;
using System.Text.RegularExpressions;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Runs the commands of recovery.md in their order, as an operator would paste them.</summary>
/// <param name="section">The heading above the commands.</param>
internal sealed partial class Runbook(string folder, Uri survivor, string section = "Runbook")
{
    private static readonly TimeSpan CommandMax = TimeSpan.FromSeconds(120);

    private readonly Queue<string> _commands = new(Block()
        .Matches(File.ReadAllText(Path.Combine(DeployFiles.Root, "src", "docs", "recovery.md")).Split("\n## ")
            .Single(text => text.StartsWith(section + "\n", StringComparison.Ordinal)))
        .Select(block => block.Groups[1].Value));

    private string _current = "";

    public bool IsDone => _commands.Count == 0;

    /// <param name="typed">What the operator types.</param>
    public Task<(int Code, string Text)> NextAsync(string typed = "")
    {
        _current = _commands.Dequeue();
        return RepeatAsync(typed);
    }

    public async Task<(int Code, string Text)> RepeatAsync(string typed = "")
    {
        var start = new ProcessStartInfo("sh", ["-c", "exec 2>&1\n" + _current])
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        start.Environment["SKV_ADDRESS"] = survivor.Authority;
        start.Environment["PATH"] = $"{Path.GetDirectoryName(SkvProcess.Program)}:{start.Environment["PATH"]}";
        using var process = Process.Start(start)!;
        try
        {
            await process.StandardInput.WriteAsync(typed);
            process.StandardInput.Close();
            var text = await process.StandardOutput.ReadToEndAsync().WaitAsync(CommandMax);
            await process.WaitForExitAsync();
            return (process.ExitCode, text);
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }

    [GeneratedRegex("```sh\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Block();
}
