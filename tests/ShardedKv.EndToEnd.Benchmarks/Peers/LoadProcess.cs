using System.Diagnostics;
using System.Text.Json;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>A child process that carries out <see cref="LoadOrders"/>.</summary>
internal sealed class LoadProcess : IDisposable
{
    private static readonly TimeSpan AnswerTimeMax = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan EndTimeMax = TimeSpan.FromSeconds(15);

    private readonly Process _process;

    private LoadProcess(Process process) => _process = process;

    public int Id => _process.Id;

    /// <summary>Completes when the store has answered its first request.</summary>
    public static async Task<LoadProcess> StartAsync(
        string program, string[] arguments, IEnumerable<(string Name, string Value)> variables)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true };
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        var started = new LoadProcess(Process.Start(start)!);
        try
        {
            await started.ReadAsync();
            return started;
        }
        catch
        {
            started.Dispose();
            throw;
        }
    }

    public async Task<LoadResult> RunAsync(LoadOrder order)
    {
        await _process.StandardInput.WriteLineAsync(JsonSerializer.Serialize(order));
        return JsonSerializer.Deserialize<LoadResult>(await ReadAsync())!;
    }

    /// <summary>Carries out an operation that is not measured, and must not fail.</summary>
    public async Task<LoadResult> DoAsync(string operation) =>
        await RunAsync(new LoadOrder(operation, 0, default)) is var result && result.Errors > 0
            ? throw new InvalidOperationException($"The operation '{operation}' had {result.Errors} errors.")
            : result;

    public Contender As(string name, string operation) => new(
        name,
        (callers, time) => RunAsync(new LoadOrder(operation, callers, time)),
        () => Task.FromResult(ProcessCosts.Of(Id)));

    public void Kill() => _process.Kill();

    public void Dispose()
    {
        _process.StandardInput.Close();
        if (!_process.WaitForExit(EndTimeMax))
        {
            _process.Kill(entireProcessTree: true);
            _process.WaitForExit();
        }

        _process.Dispose();
    }

    private async Task<string> ReadAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync().WaitAsync(AnswerTimeMax) is { } line)
        {
            if (line.StartsWith(LoadOrders.Prefix, StringComparison.Ordinal))
            {
                return line[LoadOrders.Prefix.Length..];
            }

            await Console.Error.WriteLineAsync(line);
        }

        throw new InvalidOperationException($"{_process.StartInfo.FileName} has ended without an answer.");
    }
}
