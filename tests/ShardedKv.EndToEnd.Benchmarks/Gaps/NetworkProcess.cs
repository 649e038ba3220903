using System.Collections.Concurrent;
using System.Diagnostics;

namespace ShardedKv.EndToEnd.Benchmarks.Gaps;

/// <summary>A program in a network namespace of its own, which can be started again.</summary>
/// <param name="number">The namespace's; 1 for the first.</param>
internal sealed class NetworkProcess(int number, string program, string[] arguments) : IDisposable
{
    private readonly ConcurrentQueue<string> _lines = new();
    private Process? _process;
    private volatile bool _isToldToEnd;

    /// <summary>Of all its lives.</summary>
    public IEnumerable<string> Lines => _lines;

    /// <summary>Variables of the processes that it starts from now on.</summary>
    public Dictionary<string, string> Environment { get; } = [];

    /// <summary>Where its lines go instead of memory; any thread may write to it.</summary>
    public TextWriter? Log { get; set; }

    /// <summary>Called with the exit code when the program ends without having been killed or told to stop.</summary>
    public Action<int>? Crashed { get; set; }

    /// <summary>The process's ID, or null if there is no process.</summary>
    public int? Id { get; private set; }

    public void Start()
    {
        Dispose();
        var process = new Process
        {
            StartInfo = new ProcessStartInfo("ip", ["netns", "exec", TestNetwork.Namespace(number), program, .. arguments])
            {
                // It closes with this process, however that ends.
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            },
        };
        foreach (var (name, value) in Environment)
        {
            process.StartInfo.Environment[name] = value;
        }

        process.OutputDataReceived += (_, line) => Take(line.Data ?? "");
        process.ErrorDataReceived += (_, line) => Take(line.Data ?? "");
        process.EnableRaisingEvents = true;
        process.Exited += (_, _) =>
        {
            if (process == _process && !_isToldToEnd)
            {
                Crashed?.Invoke(process.ExitCode);
            }
        };
        (_process, _isToldToEnd) = (process, false);
        process.Start();
        Id = process.Id;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    /// <summary>Does nothing if the program has ended.</summary>
    public void Signal(int signal)
    {
        _isToldToEnd |= signal is Signals.Kill or Signals.Terminate or Signals.Interrupt;
        if (_process is { HasExited: false })
        {
            Signals.Send(_process.Id, signal);
        }
    }

    /// <summary>The part of the processor that it gets beside others, by the scale of <c>nice</c>. Its session has begun once it is another than this process's.</summary>
    public void Share(int nice)
    {
        var own = Session("self");
        while (own.Length > 0 && Session(_process!.Id) == own)
        {
            Thread.Sleep(1);
        }

        if (own.Length > 0)
        {
            File.WriteAllText($"/proc/{_process!.Id}/autogroup", $"{nice}");
        }

        // Empty where Linux does not share by sessions.
        static string Session(object process) => File.ReadAllText($"/proc/{process}/autogroup").Split(' ')[0];
    }

    public Task EndAsync() => _process!.WaitForExitAsync();

    /// <summary>Ends it at once; harmless when it has ended.</summary>
    public void Dispose()
    {
        if (_process is { } process)
        {
            (_isToldToEnd, Id) = (true, null);
            process.Kill();
            process.WaitForExit();
            process.Dispose();
            _process = null;
        }
    }

    private void Take(string line)
    {
        if (Log is { } log)
        {
            log.WriteLine(line);
        }
        else
        {
            _lines.Enqueue(line);
        }
    }
}
