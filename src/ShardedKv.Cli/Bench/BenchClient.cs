using System.Diagnostics;

namespace ShardedKv.Cli.Bench;

/// <summary>One client: one request under way, the next as soon as it is answered.</summary>
internal sealed class BenchClient(Uri address, IBenchConnection connection, BenchSettings settings, BenchPhases phases, int seed) : IDisposable
{
    private static readonly TimeSpan FillPause = TimeSpan.FromMilliseconds(50);

    private readonly Random _random = new(seed);

    public BenchCounters Counters { get; } = new();

    /// <summary>Puts every <paramref name="step"/>th key from <paramref name="first"/> on; tries each until it is there.</summary>
    /// <exception cref="BenchException">A key could not be put.</exception>
    public async Task FillAsync(int first, int step, CancellationToken cancellation)
    {
        const int tries = 100;
        for (var key = first; key < settings.Keys; key += step)
        {
            for (var attempt = 1; await connection.PutAsync(key, cancellation).ConfigureAwait(false) is { } error; attempt++)
            {
                if (attempt == tries)
                {
                    throw new BenchException(
                        $"The keys could not be written before the run: {address} answered '{error}' {tries} times.");
                }

                await Task.Delay(FillPause, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Until the phases end or the token is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (phases.Current != BenchPhase.Over && !cancellation.IsCancellationRequested)
        {
            var key = _random.Next(settings.Keys);
            var get = settings.Operation == BenchOperation.Get || (settings.Operation == BenchOperation.Mixed && _random.Next(2) == 0);
            var began = Stopwatch.GetTimestamp();
            var error = get
                ? await connection.GetAsync(key, cancellation).ConfigureAwait(false)
                : await connection.PutAsync(key, cancellation).ConfigureAwait(false);
            var latency = Stopwatch.GetElapsedTime(began);
            if (phases.Current != BenchPhase.Measured || cancellation.IsCancellationRequested)
            {
                continue;
            }

            if (error is null)
            {
                Counters.Succeeded(latency);
            }
            else
            {
                Counters.Error(error);
            }
        }
    }

    /// <inheritdoc />
    public void Dispose() => connection.Dispose();
}
