using System.Globalization;
using ShardedKv.EndToEnd.Benchmarks.Gaps;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>A node of a <see cref="ClusterRun"/>, with its clock and its log.</summary>
internal sealed class BankNode : IDisposable
{
    public const int Count = 5;

    private static readonly TimeSpan StopMax = TimeSpan.FromSeconds(60);

    private readonly NetworkNode _node;
    private readonly FakedClock? _clock;
    private readonly StreamWriter _log;

    /// <param name="number">1 for the first.</param>
    public BankNode(int number, string folder, Story story, ClusterShape shape)
    {
        Number = number;
        _node = new NetworkNode(number, shape.Nodes, folder, shape.Program, shape.Settings(folder));
        DataDirectory = Path.Combine(folder, $"n{number}", "data");
        _node.Crashed = code => story.DidNotHold($"{this} ended by itself with exit code {code}");
        LogFile = Path.Combine(folder, $"n{number}", "node.log");
        _log = new StreamWriter(LogFile, append: true) { AutoFlush = true };
        _node.Log = TextWriter.Synchronized(_log);
        _node.Environment["DOTNET_TieredPGO"] = "0";
        foreach (var (name, value) in shape.Environment)
        {
            _node.Environment[name] = value;
        }

        if (shape.FakesClocks && FakedClock.Library is not null)
        {
            _clock = new FakedClock(Path.Combine(folder, $"n{number}", "clock"), "+0");
            foreach (var (name, value) in _clock.Environment)
            {
                _node.Environment[name] = value;
            }
        }
    }

    public int Number { get; }

    public string LogFile { get; }

    public string DataDirectory { get; }

    public int? ProcessId => _node.ProcessId;

    public Uri Address => _node.Address;

    public void Start() => _node.Start();

    public Task IsReadyAsync(CancellationToken stop = default) => _node.IsReadyAsync(stop);

    public void Signal(int signal) => _node.Signal(signal);

    /// <inheritdoc cref="NetworkProcess.Share" />
    public void Share(int nice) => _node.Share(nice);

    /// <param name="offset">How far it is off from now on.</param>
    public void SetClock(TimeSpan offset) => _clock!.Set(string.Create(CultureInfo.InvariantCulture, $"{offset.TotalSeconds:+0;-0;+0}"));

    /// <summary>In order.</summary>
    public async Task StopAsync()
    {
        _node.Signal(Signals.Terminate);
        await _node.EndedAsync().WaitAsync(StopMax);
    }

    public void Dispose()
    {
        _node.Dispose();
        _log.Dispose();
    }

    public override string ToString() => $"n{Number}";
}
