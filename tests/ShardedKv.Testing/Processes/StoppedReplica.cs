using System.Globalization;
using ShardedKv.Actors.Journals;
using ShardedKv.Actors.Replicas;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Logs;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Testing.Processes;

/// <summary>The store and the Raft log of one replica, in the data directory of a node that does not run.</summary>
/// <remarks>Opening them repairs what a kill has left behind, so a node should not get the same copy afterwards.
/// </remarks>
public sealed class StoppedReplica
{
    private readonly string _store;
    private readonly IReadOnlyList<Entry> _entries;

    private StoppedReplica(int group, string folder, IReadOnlyList<Entry> entries)
    {
        (Group, _entries) = (group, entries);
        _store = ReplicaFiles.Open(Path.Combine(folder, "store.db")).Store;
        using var store = OpenStore();
        Applied = store.Applied.Index.Value;
    }

    /// <summary>The names of all kinds of commands that today's logs can have.</summary>
    public static IEnumerable<string> AllKinds => typeof(MetaCommand).Assembly.GetTypes()
        .Concat(typeof(OperationBody).Assembly.GetTypes())
        .Where(type => !type.IsAbstract && (type.IsAssignableTo(typeof(MetaCommand))
            || type.IsAssignableTo(typeof(OperationBody)) || type.IsAssignableTo(typeof(HandOffCommand))))
        .Select(type => type.Name)
        .Concat(Enum.GetNames<GroupCommandKind>())
        .Except([nameof(SubmitOperation), nameof(GroupCommandKind.Write), nameof(GroupCommandKind.HandOff)]);

    public int Group { get; }

    /// <summary>The index of the last entry that the store has on disk.</summary>
    public long Applied { get; }

    /// <summary>Reads all replicas of a node whose journal is a segmented log.</summary>
    public static async Task<IReadOnlyList<StoppedReplica>> AllInAsync(string dataDirectory)
    {
        using var journal = SegmentedLog.Open(Path.Combine(dataDirectory, "journal"), new SegmentedLogOptions());
        var replicas = new List<StoppedReplica>();
        foreach (var folder in Directory.GetDirectories(Path.Combine(dataDirectory, "stores"), "g*-r*"))
        {
            var numbers = Array.ConvertAll(
                Path.GetFileName(folder).Split('-'), part => int.Parse(part[1..], CultureInfo.InvariantCulture));
            var (group, replica) = (new GroupId(numbers[0]), new ReplicaId(numbers[1]));
            var log = new RecoveredLog(Membership.Of(replica));
            log.MarkFrontDeleted();
            await journal.ReplayAsync(
                ReplicaSpec.PersistenceIdOf(group, replica), 1, long.MaxValue, long.MaxValue, (_, bytes) =>
                {
                    EventHead.Read(bytes, out var length);
                    log.Add(ReplicaEventCodec.Decode(bytes[length..].ToArray()));
                });
            replicas.Add(new StoppedReplica(group.Value, folder, log.Entries));
        }

        return replicas;
    }

    /// <summary>Asserts that each group has a replica on each of these nodes, and that all have the same hashes.
    /// </summary>
    /// <remarks>Nodes do not stop at the same entry. So a store first gets, in memory, the entries that another one has
    /// applied beyond it.</remarks>
    public static async Task HaveEqualHashesAsync(params IReadOnlyList<string> dataDirectories)
    {
        var replicas = (await Task.WhenAll(dataDirectories.Select(AllInAsync))).SelectMany(ofNode => ofNode).ToList();
        Assert.Contains(replicas, replica => replica.Group > 0);
        Assert.All(replicas.GroupBy(replica => replica.Group), group =>
        {
            var foremost = group.MaxBy(replica => replica.Applied)!;
            var entries = foremost._entries.Where(entry => entry.Index.Value <= foremost.Applied).ToList();
            var checkpoints = group.Select(replica => replica.After(entries, Checkpoint)).ToList();

            Assert.Equal(dataDirectories.Count, checkpoints.Count);
            Assert.All(checkpoints, checkpoint =>
            {
                Assert.Equal(foremost.Applied, checkpoint.At.Value);
                Assert.NotEmpty(checkpoint.Sections);
                Assert.Empty(checkpoint.DiffersIn(checkpoints[0]));
            });
        });
    }

    /// <summary>Names the kinds of entries and commands that the log has beyond the store.</summary>
    public IEnumerable<string> UnappliedKinds() =>
        _entries.Where(entry => entry.Index.Value > Applied).SelectMany(KindsIn).Distinct();

    /// <summary>Applies the log from its first entry to an empty store, and asserts that the result has the hashes of
    /// the store on disk. Does nothing if the log's front is deleted.</summary>
    /// <returns>The kinds of entries and commands that were applied.</returns>
    public IReadOnlyList<string> Replay()
    {
        List<Entry> applied = [.. _entries.Where(entry => entry.Index.Value <= Applied)];
        if (applied is not [{ Index.Value: 1 }, ..])
        {
            return [];
        }

        var differing = After(new NoRows(), applied, Checkpoint).DiffersIn(After([], Checkpoint));
        Assert.True(differing.IsEmpty, $"{_store} differs from its log in {string.Join(", ", differing)}.");
        return [.. applied.SelectMany(KindsIn).Distinct()];
    }

    /// <summary>Counts the parts of transactions that are prepared at the end of the log.</summary>
    public int PreparedParts() => ShardsAtTheEnd().Sum(shard => shard.Transactions.Prepared.Count);

    /// <summary>Lists the shards that have arrived from another group only in part at the end of the log.</summary>
    public IEnumerable<int> HalfMovedShards() => ShardsAtTheEnd()
        .Where(shard => shard is { State: ShardState.Staging, Copy: not null })
        .Select(shard => shard.Shard.Value);

    /// <summary>Returns the machine's hashes, after checking them against its rows.</summary>
    private static StateCheckpoint Checkpoint(IGroupMachine machine, IStoreSnapshot rows)
    {
        var recount = StateHashes.BeginRecount();
        foreach (var (key, row) in rows.Scan(StoreKeys.First, StoreKeys.End))
        {
            recount.Add(key.Span, row.Span);
        }

        Assert.Empty(recount.Differing());
        return machine.Checkpoint();
    }

    private static IEnumerable<string> KindsOf(CommandView write)
    {
        var request = write.Request;
        (bool Holds, string Kind)[] kinds =
        [
            (true, request.Step?.Kind.ToString() ?? request.Kind.ToString()),
            (request.Step is { IsParallel: true }, "ParallelCommit"),
            (request.ExpiresAfter > 0 && request.Kind == RequestKind.Put, "ExpiringPut"),
            (request.Holding is not null, "FencedWrite"),
            (write.Digest is not null, "RequestId"),
            (write.Name is not null, "WriteNumber"),
            (ReservedKeys.Contains(request.Key.Span), "LargeValuePart"),
        ];
        return kinds.Where(kind => kind.Holds).Select(kind => kind.Kind);
    }

    private IEnumerable<string> KindsIn(Entry entry)
    {
        if (entry.Kind != EntryKind.Normal)
        {
            return [entry.Kind.ToString()];
        }

        var batch = EntryBatchCodec.Decode(entry.Payload);
        return batch.Commands.SelectMany(bytes =>
        {
            if (Group == 0)
            {
                var meta = MetaCommandCodec.Decode(bytes);
                return [(meta is SubmitOperation submit ? submit.Body.GetType() : meta.GetType()).Name];
            }

            Assert.True(GroupCommand.TryRead(bytes, batch.FeatureLevel, out var command), $"g{Group} has {entry}.");
            return command.Kind == GroupCommandKind.Write
                ? KindsOf(command.Write)
                : [command.HandOff?.GetType().Name ?? command.Kind.ToString()];
        });
    }

    private List<ShardGeneration> ShardsAtTheEnd() =>
        Group == 0 ? [] : After(_entries, (_, rows) => ShardGenerations.Load(rows).All.ToList());

    /// <summary>Applies those of the entries that the store lacks in memory, and reads the result.</summary>
    private T After<T>(IEnumerable<Entry> entries, Func<IGroupMachine, IStoreSnapshot, T> read)
    {
        using var store = OpenStore();
        using var snapshot = store.Snapshot();
        return After(snapshot, entries, read);
    }

    private T After<T>(IStoreSnapshot rows, IEnumerable<Entry> entries, Func<IGroupMachine, IStoreSnapshot, T> read)
    {
        using var overlay = new OverlayStore(rows);
        IGroupMachine machine =
            Group == 0 ? new MetaGroupMachine(overlay) : new ShardGroupMachine(new GroupId(Group), overlay);
        foreach (var entry in entries.Where(entry => entry.Index.Value > rows.Applied.Index.Value))
        {
            machine.Apply(entry);
        }

        return read(machine, overlay);
    }

    private ReplicaStore OpenStore() => ReplicaStore.Open(_store, new OrderedStoreOptions());

    private sealed class NoRows : IStoreSnapshot
    {
        public LogPosition Applied => default;

        public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
        {
            value = default;
            return false;
        }

        public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(
            ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end) => [];

        public void Dispose()
        {
        }
    }
}
