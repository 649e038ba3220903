using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Clients;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Recoveries;

/// <summary>Clients that write new keys, alone and in transactions, and remember what was acknowledged.</summary>
internal sealed class Ledger(World world, SeededRandom random)
{
    private const int Writers = 3;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan AuditMax = TimeSpan.FromSeconds(300);

    private readonly List<Write> _writes = [];
    private readonly Dictionary<(ShardId, Revision), Key> _revisions = [];
    private int _keys;

    /// <summary>Writes that are sent from now on must never be lost.</summary>
    public bool IsRecovered { get; set; }

    public void Begin()
    {
        for (var writer = 0; writer < Writers; writer++)
        {
            Next();
        }
    }

    /// <summary>Reads every key that was ever sent. None may be locked for good.</summary>
    /// <param name="atRisk">The shards that the plans have named.</param>
    public void Audit(IReadOnlySet<ShardId> atRisk)
    {
        foreach (var write in _writes)
        {
            var found = write.Keys.Select(key => AskUntilAnswered(new Get(key)) is Found).ToList();
            foreach (var key in write.Keys.Where((_, place) => write.IsAcknowledged && !found[place]))
            {
                Expect(
                    !write.IsAfterRecovery && atRisk.Contains(ShardOf(key)),
                    $"{key} of {ShardOf(key)} is lost; the plans named {string.Join(",", atRisk)}");
            }

            Expect(
                found.Distinct().Count() == 1 || write.Keys.Any(key => atRisk.Contains(ShardOf(key))),
                $"only a part of the transaction on {string.Join(", ", write.Keys)} is there");
        }

        foreach (var shard in world.Meta.LastConfiguration().Shards)
        {
            var key = Enumerable.Repeat(0, int.MaxValue).Select(_ => NewKey())
                .First(key => ShardOf(key) == shard.Shard);
            var highest = _revisions.Keys.Where(one => one.Item1 == shard.Shard).Select(one => one.Item2.Value);
            var done = (Done)AskUntilAnswered(new Put(key, key.Memory));
            Expect(
                done.Revision.Value > highest.DefaultIfEmpty().Max(),
                $"{shard.Shard} gives out {done.Revision}, which is not above all that it has given out before");
        }
    }

    private static void Expect(bool holds, string fault)
    {
        if (!holds)
        {
            throw new PropertyViolation(Property.Recovery, fault);
        }
    }

    private void Next() => world.Time.After(random.UpTo(PauseMax), () =>
    {
        if (!world.TakesLoad)
        {
            return;
        }

        var write = new Write(random.Chance(35) ? [NewKey(), NewKey()] : [NewKey()], IsRecovered);
        _writes.Add(write);
        Put[] puts = [.. write.Keys.Select(key => new Put(key, key.Memory))];
        Ask(puts is [var put] ? put : new Transaction([], [.. puts], []), reply =>
        {
            write.IsAcknowledged = reply is Done or TransactionDone;
            if (reply is Done done && write.Keys[0] is var key)
            {
                Expect(
                    _revisions.TryAdd((ShardOf(key), done.Revision), key),
                    $"{ShardOf(key)} has given out {done.Revision} twice, the second time for {key}");
            }

            Next();
        });
    });

    private KvReply AskUntilAnswered(KvRequest request)
    {
        KvReply? reply = null;
        for (var end = world.Time.Now + AuditMax; reply is not (Found or NotFound or Done);)
        {
            Expect(world.Time.Now < end, $"{request} is still answered with {reply}");
            reply = null;
            Ask(request, answer => reply = answer);
            world.Time.RunUntil(world.Time.Now + (2 * Deadline), () => reply is not null);
        }

        return reply;
    }

    private void Ask(KvRequest request, Action<KvReply> answered) => random.Pick(world.Regions).Accept(
        new ClientCall(new Call(0, request, 0, world.Time.Now), reply =>
        {
            world.Trace.Line("ledger", $"{Reports.MessageText.Of(request)}: {Reports.MessageText.Of(reply)}");
            answered(reply);
        }),
        Deadline);

    private Key NewKey() => Key.Of(Encoding.UTF8.GetBytes($"w{++_keys}"));

    private ShardId ShardOf(Key key) => world.Meta.LastConfiguration().Shards
        .Single(shard => shard.Range.Contains(RoutingKey.Of(key.Span, world.Meta.Limits.Hashing))).Shard;

    private sealed record Write(Key[] Keys, bool IsAfterRecovery)
    {
        public bool IsAcknowledged { get; set; }
    }
}
