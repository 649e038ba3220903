using System.Collections.Concurrent;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Scans the same keys again and again, in small parts, and gets them all at once, until it is told to stop; keeps what was not shown as it is.</summary>
internal sealed class SteadyScans : IAsyncDisposable
{
    private const int Keys = 3_000;

    private static readonly Scan Parts = new(KeyRange.Prefix("scanned-")) { Limit = 250 };
    private static readonly Key[] Expected = [.. Enumerable.Range(0, Keys).Select(at => Key.FromText($"scanned-{at:0000}"))];

    private readonly KvClient _client;
    private readonly ConcurrentQueue<string> _faults = new();
    private readonly Task _scanning;
    private volatile bool _isEnding;

    private SteadyScans(KvClient client)
    {
        _client = client;
        _scanning = Task.Run(ScanAsync);
    }

    public IReadOnlyCollection<string> Faults => _faults;

    /// <summary>So many have shown every key once and in order.</summary>
    public int Whole { get; private set; }

    /// <summary>Writes the keys first.</summary>
    public static async Task<SteadyScans> StartAsync(IReadOnlyList<Uri> nodes)
    {
        var client = new KvClient(new KvClientOptions(nodes));
        Assert.All(Assert.IsType<ManyAnswered>((await client.AskAsync(new PutMany([.. Expected.Select(key => new Put(key, key.Memory))]))).Reply).Replies, reply => Assert.IsType<Done>(reply));
        return new SteadyScans(client);
    }

    /// <summary>Ends with the scan that runs.</summary>
    public Task StopAsync()
    {
        _isEnding = true;
        return _scanning;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _client.Dispose();
    }

    private async Task ScanAsync()
    {
        while (!_isEnding)
        {
            try
            {
                var shown = new List<Key>();
                await foreach (var row in _client.ScanAsync(Parts))
                {
                    shown.Add(row.Key);
                }

                if ((await _client.AskAsync(new GetMany([.. Expected]))).Reply is not ManyAnswered many)
                {
                    _faults.Enqueue("many keys at once are not answered");
                }
                else if (many.Replies.FirstOrDefault(reply => reply is not Found) is { } other)
                {
                    _faults.Enqueue($"one of many keys is answered {other}");
                }

                if (shown.SequenceEqual(Expected))
                {
                    Whole++;
                }
                else
                {
                    _faults.Enqueue($"{shown.Count} keys; not shown: {string.Join(", ", Expected.Except(shown).Take(9))}; twice: {string.Join(", ", shown.CountBy(key => key).Where(key => key.Value > 1).Take(9))}");
                }
            }
            catch (ScanException failure)
            {
                _faults.Enqueue(failure.Message);
            }
        }
    }
}
