using System.Globalization;
using Akka.Actor;
using Akka.Persistence;
using ShardedKv.Actors;
using ShardedKv.Actors.Controller;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;
using ShardedKv.Node.Http;

namespace ShardedKv.EndToEnd.Benchmarks.Rollouts;

/// <summary>Does inside a shop what the shop offers no route for: it fills the journal quickly, replays that, and
/// measures the node. Commands come on the standard input.</summary>
internal sealed class ShopInsider : ExtensionIdProvider<ShopInsider>, IExtension
{
    /// <summary>Has this program be a shop with the insider, and with settings from the environment.</summary>
    public const string Command = "shop-with-insider";

    /// <summary>Begins the line of output that answers a command.</summary>
    public const string Answer = "Insider: ";

    private const int EventBytes = 2_000;
    private const int EventsOfMegabyte = 1_000_000 / EventBytes;
    private const int EventsAtOnce = 100;
    private const int SecondsToForgetMax = 15;
    private const int CalmChecks = 3;

    private static readonly TimeSpan StatusWait = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AskMax = TimeSpan.FromSeconds(60);
    private static ActorSystem _system = null!;

    public static string Setting =>
        $"--Akka:extensions:0={typeof(ShopInsider).FullName}, {typeof(ShopInsider).Assembly.GetName().Name}";

    public static void Obey(string line) => _ = Task.Run(async () =>
    {
        try
        {
            Console.WriteLine(Answer + line.Split(' ') switch
            {
                ["spread"] => await SpreadAsync(),
                ["voters"] => await VotersAsync(),
                ["zones"] => await ZonesAsync(),
                ["drain", var name] => await DrainAsync(name),
                [var verb, var count] =>
                    await CountAsync(int.Parse(count, CultureInfo.InvariantCulture), verb == "fill"),
                _ => await MeasureAsync(),
            });
        }
        catch (Exception failure)
        {
            Console.WriteLine(Answer + failure.Message);
        }
    });

    public override ShopInsider CreateExtension(ExtendedActorSystem system)
    {
        _system = system;
        return this;
    }

    /// <returns>How many of the megabytes are complete and unchanged.</returns>
    private static async Task<string> CountAsync(int megabytes, bool fills)
    {
        var whole = 0;
        await Parallel.ForAsync(0, megabytes, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (number, end) =>
        {
            var archive = _system.ActorOf(Props.Create(() => new Archive(number)));
            var events = await archive.Ask<int>(0, AskMax, end);
            for (var left = fills ? EventsOfMegabyte : 0; left > 0; left -= EventsAtOnce)
            {
                events = await archive.Ask<int>(EventsAtOnce, AskMax, end);
            }

            _system.Stop(archive);
            Interlocked.Add(ref whole, events == EventsOfMegabyte ? 1 : 0);
        });
        return $"{whole}";
    }

    /// <returns>The different numbers of voters that the groups have, and the codes of the health findings.</returns>
    private static async Task<string> VotersAsync()
    {
        var status = await ShardedKvExtension.Get(_system).Operator.StatusAsync(StatusWait);
        var voters = status.Groups.Select(group => group.Replicas.Count(replica => !replica.IsNonVoter)).Distinct();
        var codes = status.Health!.Findings.Select(finding => finding.Code)
            .Where(code => code != "member-declared-dead");
        return string.Join(' ', voters.Order().Select(count => $"{count}").Concat(codes));
    }

    /// <returns>The fewest zones that the replicas of a group are in.</returns>
    private static async Task<string> ZonesAsync()
    {
        var meta = (await ShardedKvExtension.Get(_system).MetaAsync())!;
        var zones = meta.Placements.Values.Select(group => group.Staying.DistinctBy(one => meta.Nodes[one.Node].Zone));
        return $"{zones.Min(ofGroup => ofGroup.Count())}";
    }

    private static async Task<string> DrainAsync(string name)
    {
        var (id, drain) = (new RequestId(Guid.NewGuid()), new Drain([new NodeName(name)]));
        var answer = await ShardedKvExtension.Get(_system).Operator.ChangeAsync(id, drain, AskMax);
        return answer is OperationAnswer.Done ? "Done" : $"{answer}";
    }

    /// <summary>Waits until each node has a group with shards, and nothing moves any more.</summary>
    private static async Task<string> SpreadAsync()
    {
        var node = ShardedKvExtension.Get(_system);
        for (var calm = 0; calm < CalmChecks; await Task.Delay(StatusWait))
        {
            var status = await node.StatusAsync(StatusWait);
            var isSpread = status is { PlannedNumber: null, PendingOperations: 0 }
                && status.Shards.DistinctBy(shard => shard.Group).Count() == status.Nodes.Length
                && status.Groups.All(group => group.Frozen.IsEmpty && group.Replicas.Length == ShopDeployment.Size);
            calm = isSpread ? calm + 1 : 0;
        }

        return "Done";
    }

    private static async Task<string> MeasureAsync()
    {
        var node = ShardedKvExtension.Get(_system);
        var meta = (await node.MetaAsync())!;
        var status = await node.StatusAsync(StatusWait);

        // A node that has left is listed until its link has been silent for some seconds.
        for (var left = SecondsToForgetMax; left > 0 && status.Nodes.Length > meta.Nodes.Count; left--)
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
            status = await node.StatusAsync(StatusWait);
        }

        return $"record {MetaStateCodec.Encode(meta).Length} bytes ({meta.Operations.Length} operations), "
            + $"status {StatusJson.Write(status).Length} bytes "
            + $"({status.Nodes.Length} nodes, {status.Groups.Length} groups), "
            + $"memory {Environment.WorkingSet / 1_000_000} MB (managed {GC.GetTotalMemory(true) / 1_000_000} MB)";
    }

    /// <summary>Holds one megabyte of random events. It is told how many to add, and answers how many it has that are
    /// as they should be.</summary>
    private sealed class Archive : ReceivePersistentActor
    {
        private readonly Random _random;
        private int _events;

        public Archive(int number)
        {
            (PersistenceId, _random) = ($"archive-{number}", new Random(number));
            Recover<byte[]>(stored => _events += stored.AsSpan().SequenceEqual(NextEvent()) ? 1 : 0);
            Command<int>(count =>
            {
                PersistAll(Enumerable.Range(0, count).Select(_ => NextEvent()).ToList(), _ => _events++);
                DeferAsync(count, _ => Sender.Tell(_events));
            });
        }

        public override string PersistenceId { get; }

        private byte[] NextEvent()
        {
            var bytes = new byte[EventBytes];
            _random.NextBytes(bytes);
            return bytes;
        }
    }
}
