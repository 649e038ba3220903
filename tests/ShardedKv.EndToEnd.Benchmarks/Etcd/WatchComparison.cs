using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>How long a change takes to each of 1,000 programs that watch it, from the moment at which it is asked for.</summary>
internal static class WatchComparison
{
    public const string Usage = """
        watch --ours URL,URL,URL --etcd URL,URL,URL [--rounds 3]

        Puts keys that 1,000 connections watch by their prefix, at running nodes (server-sent events) and at running etcd members (gRPC) in turn, and prints
        the time until a watcher knows. tests/benchmarks/etcd.sh watch starts both and calls this.
        """;

    private const int Watchers = 1_000;
    private const int PutsInRound = 50;
    private const int Warmups = 8;
    private const string Prefix = "watched-";

    public static async Task RunAsync(EtcdOptions options, TextWriter output, TextWriter progress)
    {
        using var client = new KvClient(new KvClientOptions(options.Ours));
        using var etcd = await GrpcConnection.ConnectAsync(options.Etcd[0]);
        var call = new GrpcCall(_ => null);
        Store[] stores =
        [
            new("skv", options.Ours, address => Encoding.ASCII.GetBytes($"GET /v1/watch?prefix={Prefix} HTTP/1.1\r\nHost: {address.Authority}\r\nAccept: text/event-stream\r\n\r\n"), "id:",
                async (key, value) => (await client.AskAsync(new Put(Key.FromText(key), value))).Reply is Done ? null : "refused"),
            new("etcd", options.Etcd, EtcdWatch, "\0\0", async (key, value) => await etcd.CallAsync(new GrpcRequest(options.Etcd[0], "/etcdserverpb.KV/Put", Message(key, value)), call)),
        ];
        try
        {
            foreach (var store in stores)
            {
                await store.OpenAsync();
                for (var i = 0; i < Warmups; i++)
                {
                    var times = await store.RoundAsync();
                    await progress.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{store.Name} warming up, p50 {times[times.Count / 2]:0.0} ms"));
                }
            }

            var results = stores.ToDictionary(store => store.Name, _ => new List<double>());
            for (var round = 0; round < 4 * options.Rounds; round++)
            {
                foreach (var store in round % 2 == 0 ? stores : stores.Reverse())
                {
                    results[store.Name].AddRange(await store.RoundAsync());
                }
            }

            await output.WriteLineAsync($"{Watchers} watchers on connections of their own, {4 * options.Rounds * PutsInRound} puts one after the other");
            foreach (var (name, times) in results)
            {
                times.Sort();
                await output.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{name,-5} p50 {times[times.Count / 2],5:0.0} ms  p99 {times[times.Count * 99 / 100],5:0.0} ms"));
            }
        }
        finally
        {
            Array.ForEach(stores, store => store.Close());
        }
    }

    /// <summary>WatchRequest { WatchCreateRequest create_request = 1 { bytes key = 1; bytes range_end = 2; } }. The stream stays open.</summary>
    private static byte[] EtcdWatch(Uri address)
    {
        byte[] create = [.. ProtoFields.Bytes(1, Encoding.ASCII.GetBytes(Prefix)), .. ProtoFields.Bytes(2, Encoding.ASCII.GetBytes($"{Prefix[..^1]}."))];
        return [.. GrpcConnection.Preface, .. new GrpcRequest(address, "/etcdserverpb.Watch/Watch", ProtoFields.Bytes(1, create), isLast: false).On(1)];
    }

    /// <summary>PutRequest { bytes key = 1; bytes value = 2; }</summary>
    private static byte[] Message(string key, byte[] value) => [.. ProtoFields.Bytes(1, Encoding.ASCII.GetBytes(key)), .. ProtoFields.Bytes(2, value)];

    /// <param name="begun">What its answer to a watch has.</param>
    private sealed class Store(string name, IReadOnlyList<Uri> addresses, Func<Uri, byte[]> request, string begun, Func<string, byte[], Task<string?>> put)
    {
        private readonly List<WatchSocket> _watches = [];
        private readonly ConcurrentBag<long> _told = [];
        private CountdownEvent _missing = new(1);
        private int _puts;

        public string Name => name;

        public async Task OpenAsync()
        {
            for (var i = 0; i < Watchers; i++)
            {
                _watches.Add(await WatchSocket.OpenAsync(addresses[i % addresses.Count], request(addresses[i % addresses.Count]), begun, Told));
            }
        }

        /// <returns>Of each watcher and put, in milliseconds, ascending.</returns>
        public async Task<List<double>> RoundAsync()
        {
            var times = new List<double>();
            for (var i = 0; i < PutsInRound; i++)
            {
                var value = Encoding.ASCII.GetBytes($"tick-{++_puts:D9}-{new string('v', 64)}");
                _told.Clear();
                _missing = new CountdownEvent(Watchers);
                _watches.ForEach(watch => watch.Await(value[..14]));
                var began = Stopwatch.GetTimestamp();
                if (await put($"{Prefix}{_puts % 100}", value) is { } error)
                {
                    throw new InvalidOperationException($"{name}: {error}");
                }

                if (!await Task.Run(() => _missing.Wait(TimeSpan.FromSeconds(20))))
                {
                    throw new InvalidOperationException($"{name}: {_missing.CurrentCount} of {Watchers} watchers were not told of put {_puts}.");
                }

                times.AddRange(_told.Select(at => Stopwatch.GetElapsedTime(began, at).TotalMilliseconds));
            }

            times.Sort();
            return times;
        }

        public void Close() => _watches.ForEach(watch => watch.Dispose());

        private void Told()
        {
            _told.Add(Stopwatch.GetTimestamp());
            _missing.Signal();
        }
    }
}
