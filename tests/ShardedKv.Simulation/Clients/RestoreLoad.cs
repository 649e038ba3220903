using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Clients;

/// <summary>Restores rows into every shard while the shards move and fail, and reads them back.</summary>
/// <remarks>A few of the keys are also put by a client before or during the restore. So most parts find their range
/// empty and take the bulk path, and some do not.</remarks>
internal sealed class RestoreLoad(World world, VirtualTasks tasks, IKvStore store)
{
    private const int Keys = 40;
    private const string Prefix = "~restored/";

    private static readonly RestoreId Id = new(new Guid(7, 7, 7, new byte[8]));
    private static readonly TimeSpan ShortLife = TimeSpan.FromMilliseconds(50);

    private readonly SeededRandom _random = world.Source("restore");
    private Task _run = Task.CompletedTask;

    public bool IsDone => _run.IsCompleted;

    /// <param name="then">Is called when all rows are restored, before they are read back.</param>
    public void Begin(Action then) => VirtualTasks.Inline(() => _run = RunAsync(then));

    /// <exception cref="PropertyViolation">A row was not restored as it should have been.</exception>
    public void End() => _run.GetAwaiter().GetResult();

    private static void Must(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.Restore, sentence);
        }
    }

    private async Task RunAsync(Action then)
    {
        var rows = Enumerable.Range(0, Keys).Select(number => new BackupRow(
            Key.FromText($"{Prefix}{number:d2}"), new Revision(1), Encoding.UTF8.GetBytes($"restored {number}"))
        {
            ExpiresIn = _random.Next(8) switch { 0 => ShortLife, 1 => TimeSpan.FromDays(30), _ => null },
        }).ToList();
        var expected = rows.ToDictionary(row => row.Key, row => row.Value);
        await tasks.DelayAsync(_random.UpTo(world.Scenario.Duration / 4));
        var configuration = world.Meta.LastConfiguration();
        await Task.WhenAll(rows.GroupBy(row => configuration.Find(row.Key.RoutingKey)!)
            .Select(own => RestoreAsync(own.Key, [.. own], expected)));
        then();

        await tasks.DelayAsync(_random.UpTo(world.Scenario.Duration / 2));
        foreach (var some in rows.Chunk(Keys / 4))
        {
            var replies = await Task.WhenAll(some.Select(row => store.AskAsync(new Get(row.Key))));
            foreach (var (row, reply) in some.Zip(replies))
            {
                Must(
                    reply is Found found
                        ? found.Value.Span.SequenceEqual(expected[row.Key].Span)
                        : row.ExpiresIn == ShortLife && expected[row.Key].Equals(row.Value),
                    $"{row.Key} is {MessageText.Of(reply)} after the restore");
            }
        }
    }

    private async Task RestoreAsync(
        ShardAssignment shard, BackupRow[] rows, Dictionary<Key, ReadOnlyMemory<byte>> expected)
    {
        var nothing = new Restore(Id, shard.Shard, shard.Range, new Revision(1), 0, Overwrite: true, []);
        if (_random.Chance(50))
        {
            await PutAsync(_random.Pick(rows).Key, "before the restore");
        }

        await store.AskAsync(nothing);
        var puts = rows.Where(_ => _random.Chance(10)).Select(async row =>
        {
            await tasks.DelayAsync(_random.UpTo(world.Scenario.Mixed!.Pace * 3));
            expected[row.Key] = await PutAsync(row.Key, "during the restore");
        }).ToList();
        for (var there = 0; there < rows.Length;)
        {
            // Parts that are sent together can share a log entry, or overtake each other.
            var size = 1 + _random.Next(4);
            var parts = rows[there..].Chunk(size).Take(3).Select((part, place) =>
                store.AskAsync(nothing with { After = there + (place * size), Rows = [.. part] }));
            var replies = await Task.WhenAll(parts);
            Must(replies is [Restored first, ..] && first.Rows > there, $"a part for {shard.Shard} got {replies[0]}");
            there = (int)replies.OfType<Restored>().Max(restored => restored.Rows);
        }

        await Task.WhenAll(puts);
    }

    /// <summary>The ID keeps a repeated put from taking effect a second time, in the middle of the restore.</summary>
    private async Task<ReadOnlyMemory<byte>> PutAsync(Key key, string text)
    {
        var put = new Put(key, Encoding.UTF8.GetBytes(text)) { Id = RequestId.FromText($"{key} {text}") };
        var reply = await store.AskAsync(put);
        Must(reply is Done, $"a put of {key} got {reply}");
        return put.Value;
    }
}
