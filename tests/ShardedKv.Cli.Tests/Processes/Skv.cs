using System.Diagnostics;
using System.Text;

namespace ShardedKv.Cli.Tests.Processes;

/// <summary>The built program, in a process and a folder of its own, as a shell runs it.</summary>
internal sealed class Skv : IDisposable
{
    /// <summary>The test classes of this collection start real nodes. They run one after another, because the gate runs
    /// another project's tests beside them.</summary>
    public const string RealNodes = nameof(RealNodes);

    /// <summary>Only ends a run that hangs. A script can start the program a dozen times, and on a crowded machine each
    /// start with TLS takes seconds.</summary>
    private static readonly TimeSpan EndMax = TimeSpan.FromMinutes(3);

    public string Folder { get; } = Directory.CreateTempSubdirectory("skv-shell-").FullName;

    /// <summary>Set for every run.</summary>
    public Dictionary<string, string> Environment { get; } = [];

    public void Write(string file, string text) => File.WriteAllText(Path.Combine(Folder, file), text);

    public Process Start(params string[] arguments) => Start(SkvProcess.Program, arguments);

    /// <summary>Starts it in a process group of its own, with no signal ignored.</summary>
    public Process StartAsJob(params string[] arguments) =>
        Start("setsid", ["env", "--default-signal", SkvProcess.Program, .. arguments]);

    /// <summary>Starts another program, such as nohup, without a terminal and with no signal ignored.</summary>
    public Process StartWrapped(params string[] command) => Start("setsid", ["env", "--default-signal", .. command]);

    public Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) => RunAsync(SkvProcess.Program, arguments);

    /// <summary>A line of bash, in which skv is the program.</summary>
    public Task<(int Code, string Output, string Error)> BashAsync(string line) =>
        RunAsync("bash", "--norc", "-c", $"skv() {{ {SkvProcess.Program} \"$@\"; }}\n{line}");

    public void Dispose() => Directory.Delete(Folder, recursive: true);

    private async Task<(int Code, string Output, string Error)> RunAsync(string program, params string[] arguments)
    {
        using var process = Start(program, arguments);
        process.StandardInput.Close();
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        try
        {
            await process.WaitForExitAsync().WaitAsync(EndMax);
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }

        return (process.ExitCode, SkvProcess.WithLineFeeds(await output), SkvProcess.WithLineFeeds(await error));
    }

    private Process Start(string program, string[] arguments)
    {
        Skip.If(
            !OperatingSystem.IsLinux() && (program != SkvProcess.Program || arguments.Contains("sh")),
            "it needs the shell and the tools of Linux");
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = Folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardOutputEncoding = new UTF8Encoding(false),
            StandardErrorEncoding = new UTF8Encoding(false),
        };
        foreach (var (name, value) in Environment)
        {
            start.Environment[name] = value;
        }

        return Process.Start(start)!;
    }
}
