using System.Buffers.Binary;
using System.Diagnostics;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Benchmarks;

/// <summary>One replica's store with each engine: random overwrites and gets, and what reaches the disk. Linux only.
/// </summary>
/// <remarks>A short run flatters an LSM tree, whose deeper levels are not rewritten yet. So RocksDB first has half as
/// many overwrites as there are keys, and is then measured over the same number again.</remarks>
internal static class EngineComparison
{
    private const int ValueBytes = 256;
    private const int Shards = 21;
    private const int RowsPerBatch = 16;
    private const int Rounds = 4;

    private static readonly TimeSpan SqliteRound = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan GetsRound = TimeSpan.FromSeconds(1);

    public static async Task Run(string directory, int keys)
    {
        Contender[] contenders = [.. Enum.GetValues<StoreEngine>().Select(engine => new Contender(engine, directory, keys))];
        var rocksRound = Math.Max(keys, 1_000_000) / 2 / Rounds;
        foreach (var contender in contenders)
        {
            await contender.Overwrite(contender.Engine == StoreEngine.RocksDb ? Rounds * rocksRound : null);
            contender.Reset();
        }

        for (var round = 0; round < Rounds; round++)
        {
            foreach (var contender in round % 2 == 0 ? contenders : contenders.Reverse())
            {
                await contender.Overwrite(contender.Engine == StoreEngine.RocksDb ? rocksRound : null);
                contender.Get();
            }
        }

        Console.WriteLine($"{keys:n0} keys with random values of {ValueBytes} bytes; an overwrite reads the old row first");
        Console.WriteLine($"{"",-8}{"load MiB/s",12}{"overwrites/s",14}{"bytes/write",13}{"get µs",8}{"MiB on disk",13}");
        foreach (var contender in contenders)
        {
            Console.WriteLine(contender);
            contender.Dispose();
        }
    }

    public static long DeviceBytesWritten() =>
        long.Parse(File.ReadLines("/proc/self/io").First(line => line.StartsWith("write_bytes", StringComparison.Ordinal))[12..]);

    /// <summary>Ascending with the row's number, and spread over the shards as a group's are.</summary>
    private static byte[] KeyOf(long row, long rows)
    {
        var key = new byte[34];
        (key[0], key[8], key[17]) = (1, (byte)(row * Shards / rows), 2);
        "user-key"u8.CopyTo(key.AsSpan(18));
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(26), row);
        return key;
    }

    private sealed class Contender : IDisposable
    {
        private readonly Random random = new(1);
        private readonly ReplicaStore store;
        private readonly int keys;
        private readonly double loadRate;
        private (long Count, TimeSpan Time, long Bytes) writes;
        private (long Count, TimeSpan Time) gets;

        public Contender(StoreEngine engine, string directory, int keys)
        {
            (Engine, this.keys) = (engine, keys);
            var path = Path.Combine(directory, $"{engine}.db");
            var options = new OrderedStoreOptions
            {
                Engine = () => engine,
                RocksDbMemtableAgeMax = TimeSpan.FromSeconds(30),
                Memory = new StoreMemory(256 << 20, 128 << 20),
            };
            var begun = Stopwatch.GetTimestamp();
            using (var load = StoreBulkLoad.Create(path, options))
            {
                for (var row = 0; row < keys; row++)
                {
                    load.Add(KeyOf(row, keys), Value());
                }

                load.Finish(new LogPosition(new LogIndex(1), new Term(1)));
                loadRate = load.Bytes / Stopwatch.GetElapsedTime(begun).TotalSeconds / (1 << 20);
            }

            store = ReplicaStore.Open(path, options);
        }

        public StoreEngine Engine { get; }

        /// <param name="count">Null: for a fixed time.</param>
        public async Task Overwrite(int? count)
        {
            var (begun, bytes, done) = (Stopwatch.GetTimestamp(), DeviceBytesWritten(), 0);
            for (; count is null ? Stopwatch.GetElapsedTime(begun) < SqliteRound : done < count; done += RowsPerBatch)
            {
                var batch = new StoreBatch(new LogPosition(store.Applied.Index.Next(), new Term(1)));
                using var before = store.Snapshot();
                for (var i = 0; i < RowsPerBatch; i++)
                {
                    var key = KeyOf(random.Next(keys), keys);
                    before.TryGet(key, out _);
                    batch.Put(key, Value());
                }

                store.Write(batch);
            }

            await store.FlushAsync();
            var took = Stopwatch.GetElapsedTime(begun);

            // The compactions that these writes have caused belong to them, and not to the other engine's turn.
            for (var seen = -1L; seen != DeviceBytesWritten(); await Task.Delay(300))
            {
                seen = DeviceBytesWritten();
            }

            writes = (writes.Count + done, writes.Time + took, writes.Bytes + DeviceBytesWritten() - bytes);
        }

        public void Get()
        {
            var (begun, done) = (Stopwatch.GetTimestamp(), 0);
            for (; Stopwatch.GetElapsedTime(begun) < GetsRound; done++)
            {
                using var snapshot = store.Snapshot();
                if (!snapshot.TryGet(KeyOf(random.Next(keys), keys), out _))
                {
                    throw new InvalidOperationException("A key that was loaded is missing.");
                }
            }

            gets = (gets.Count + done, gets.Time + Stopwatch.GetElapsedTime(begun));
        }

        public void Reset() => writes = default;

        public override string ToString() =>
            $"{Engine,-8}{loadRate,12:n0}{writes.Count / writes.Time.TotalSeconds,14:n0}{writes.Bytes / writes.Count,13:n0}"
            + $"{gets.Time.TotalMicroseconds / gets.Count,8:n1}{(store.Status.FileBytes + store.Status.WalBytes) >> 20,13:n0}";

        public void Dispose() => store.Dispose();

        private static byte[] Value()
        {
            var value = new byte[ValueBytes];
            Random.Shared.NextBytes(value);
            return value;
        }
    }
}
