using System.Diagnostics;
using System.Runtime.InteropServices;
using ShardedKv.MultiNode.Lines;

namespace ShardedKv.MultiNode.Running;

/// <summary>The process of one node. It holds on to our end of its standard input and ends when that closes, also when we crash.</summary>
internal sealed class NodeProcess : IDisposable
{
    /// <summary>A process of the spec's own may keep the output open.</summary>
    private static readonly TimeSpan _drainMax = TimeSpan.FromSeconds(5);

    private readonly Process _process;
    private readonly string _role;
    private readonly Conductor _conductor;
    private readonly Transcript _transcript;
    private volatile Message.Verdict? _verdict;
    private volatile string? _killed;
    private int? _orderedExit;

    public NodeProcess(Type spec, string method, int index, string role, Conductor conductor, Transcript transcript)
    {
        (_role, _conductor, _transcript) = (role, conductor, transcript);
        var assembly = spec.Assembly.Location;
        string[] arguments =
        [
            "exec", "--depsfile", Path.ChangeExtension(assembly, ".deps.json"), "--runtimeconfig", Path.ChangeExtension(assembly, ".runtimeconfig.json"),
            typeof(NodeProcess).Assembly.Location, $"{index}", assembly, spec.FullName!, method,
        ];
        _process = Process.Start(new ProcessStartInfo(DotNet, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Path.GetDirectoryName(assembly),
        })!;
        Line = new Line(_process.StandardInput, AnswerAsync);
    }

    public Line Line { get; }

    /// <summary>Begins to listen to the process.</summary>
    /// <returns>Complete when it has ended.</returns>
    public async Task<NodeEnd> RunAsync()
    {
        var output = Task.WhenAll(ReadAsync(_process.StandardOutput), ReadAsync(_process.StandardError));
        await _process.WaitForExitAsync().ConfigureAwait(false);
        await output.WaitAsync(_drainMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Line.Close();
        _conductor.Lose(_role);
        _transcript.Write(_role, $"-- process {_process.Id} ended with exit code {_process.ExitCode}");
        return new NodeEnd(_role, _process.ExitCode, _verdict, _orderedExit, _killed, _transcript.LastLinesOf(_role));
    }

    /// <returns>Complete when the process is gone.</returns>
    public Task ExitAsync(Message.Exit order)
    {
        _orderedExit = order.Value;
        _transcript.Write(_role, $"-- is told to exit with {order.Value}");
        Line.Tell(order);
        return _process.WaitForExitAsync();
    }

    /// <summary>Does nothing when it has ended.</summary>
    public void Kill(string reason)
    {
        if (!_process.HasExited)
        {
            _killed ??= reason;
            _process.Kill(entireProcessTree: true);
        }
    }

    public void Dispose() => _process.Dispose();

    private async Task<string> AnswerAsync(Message request)
    {
        switch (request)
        {
            case Message.Verdict verdict:
                _verdict = verdict;
                _transcript.Write(_role, verdict.Failure is null ? "-- passed" : "-- failed: " + verdict.Failure);
                return "";
            case Message.Enter enter:
                _transcript.Write(_role, $"-- is at barrier [{enter.Barrier}]");
                break;
            default:
                break;
        }

        return await _conductor.AnswerAsync(_role, request).ConfigureAwait(false);
    }

    private async Task ReadAsync(StreamReader reader)
    {
        while (await reader.ReadLineAsync().ConfigureAwait(false) is { } line)
        {
            if (Line.Take(line) is { Length: > 0 } written)
            {
                _transcript.Write(_role, written);
            }
        }
    }

    // The host that runs us may be another program with the runtime inside; the one beside the runtime is always dotnet.
    private static string DotNet => Path.GetFullPath(Path.Combine(
        RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet"));
}
