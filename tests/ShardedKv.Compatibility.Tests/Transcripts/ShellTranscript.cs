using System.Diagnostics;
using System.Globalization;

namespace ShardedKv.Compatibility.Tests.Transcripts;

/// <summary>
/// Command lines with what they printed: a line after "$ " goes to a shell, the next ones are its standard output, and "[n]" is an exit code other than 0. Lines that begin with # are
/// comments. All run in one directory, one after the other.
/// </summary>
internal static class ShellTranscript
{
    private static readonly TimeSpan CommandMax = TimeSpan.FromSeconds(60);

    /// <param name="environment">Variables that the lines use.</param>
    /// <param name="programs">The directory where skv is.</param>
    /// <returns>The commands that did something else, with what they did.</returns>
    public static async Task<IReadOnlyList<string>> DifferencesAsync(
        string text, string directory, string programs, IReadOnlyDictionary<string, string> environment)
    {
        var commands = text.Split("\n$ ").Skip(1).ToArray();
        Assert.NotEmpty(commands);
        var different = new List<string>();
        foreach (var command in commands)
        {
            var lines = command.Split('\n').Where(line => line.Length > 0 && line[0] != '#').ToArray();
            var (printed, errors) = await RunAsync(lines[0], directory, programs, environment);
            if (printed.Length != lines.Length - 1 || !lines.Skip(1).Zip(printed).All(pair => Wildcard.Matches(pair.Item1, pair.Item2)))
            {
                different.Add($"$ {lines[0]}\n{string.Join('\n', printed)}\nStandard error: {errors}");
            }
        }

        return different;
    }

    private static async Task<(string[] Printed, string Errors)> RunAsync(
        string line, string directory, string programs, IReadOnlyDictionary<string, string> environment)
    {
        var start = new ProcessStartInfo("sh", ["-c", line])
        {
            WorkingDirectory = directory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{programs}:{start.Environment["PATH"]}";
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        using var process = Process.Start(start)!;
        try
        {
            process.StandardInput.Close();
            using var time = new CancellationTokenSource(CommandMax);
            var (output, errors) = (process.StandardOutput.ReadToEndAsync(time.Token), process.StandardError.ReadToEndAsync(time.Token));
            await process.WaitForExitAsync(time.Token);
            var lines = (await output).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            return (process.ExitCode == 0 ? lines : [.. lines, string.Create(CultureInfo.InvariantCulture, $"[{process.ExitCode}]")], await errors);
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }
}
