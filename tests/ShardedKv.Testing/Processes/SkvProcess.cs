using System.Diagnostics;
using System.Text;

namespace ShardedKv.Testing.Processes;

/// <summary>The program under test, as it was built beside these tests; SKV_PROGRAM names another, such as one that was published.</summary>
public static class SkvProcess
{
    private static readonly TimeSpan EndMax = TimeSpan.FromSeconds(30);

    public static string Program { get; } = Environment.GetEnvironmentVariable("SKV_PROGRAM") ?? Path.Combine(AppContext.BaseDirectory, OperatingSystem.IsWindows() ? "skv.exe" : "skv");

    public static Process Create(params string[] arguments) => new()
    {
        StartInfo = new ProcessStartInfo(Program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = new UTF8Encoding(false),
            StandardErrorEncoding = new UTF8Encoding(false),
        },
    };

    /// <summary>Tests expect the same line ends on all systems.</summary>
    public static string WithLineFeeds(string text) =>
        text.Replace(Environment.NewLine, "\n", StringComparison.Ordinal);

    /// <summary>Runs to the end.</summary>
    public static Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
        RunAsync(new Dictionary<string, string>(), arguments);

    /// <summary>Runs to the end, with further environment variables.</summary>
    public static Task<(int Code, string Output, string Error)> RunAsync(
        IReadOnlyDictionary<string, string> environment, params string[] arguments) =>
        RunAsync(environment, EndMax, arguments);

    /// <summary>Runs to the end, for a command that may rightly take longer than most.</summary>
    public static Task<(int Code, string Output, string Error)> RunAsync(TimeSpan limit, params string[] arguments) =>
        RunAsync(new Dictionary<string, string>(), limit, arguments);

    /// <summary>Runs another build of the program to the end, such as that of an earlier release.</summary>
    public static Task<(int Code, string Output, string Error)> RunOtherAsync(string program, string[] arguments) =>
        RunAsync(new Dictionary<string, string>(), EndMax, arguments, program);

    private static async Task<(int Code, string Output, string Error)> RunAsync(
        IReadOnlyDictionary<string, string> environment, TimeSpan limit, string[] arguments, string? program = null)
    {
        using var process = Create(arguments);
        process.StartInfo.FileName = program ?? Program;
        foreach (var (name, value) in environment)
        {
            process.StartInfo.Environment[name] = value;
        }

        process.Start();
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        try
        {
            await process.WaitForExitAsync().WaitAsync(limit);
            return (process.ExitCode, WithLineFeeds(await output), WithLineFeeds(await error));
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException(
                $"skv {string.Join(' ', arguments)} did not end within {limit}: {await error.WaitAsync(EndMax)}");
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
