using System.Text.Json;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>What <c>skv watch --json</c> has printed so far.</summary>
internal sealed class ToldChanges(StreamReader output)
{
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(60);

    private readonly HashSet<string> _keys = [];
    private readonly HashSet<(int Shard, long Revision)> _places = [];

    /// <summary>Changes that were told before: none should be.</summary>
    public int Repeated { get; private set; }

    /// <summary>Reads until so many keys have been told of.</summary>
    public async Task ReachedAsync(int keys)
    {
        using var time = new CancellationTokenSource(TimeMax);
        while (_keys.Count < keys)
        {
            using var line = JsonDocument.Parse(await output.ReadLineAsync(time.Token) ?? throw new InvalidOperationException($"the watch has ended after {_keys.Count} of {keys} keys"));
            var change = line.RootElement;
            _keys.Add(change.GetProperty("key").GetString()!);
            Repeated += _places.Add((change.GetProperty("shard").GetInt32(), change.GetProperty("revision").GetInt64())) ? 0 : 1;
        }
    }
}
