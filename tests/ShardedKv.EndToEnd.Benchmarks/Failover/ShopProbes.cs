using System.Net;
using System.Text;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using ShardedKv.Actors;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks.Failover;

/// <summary>Adds <see cref="ProbeActor"/>s to a shop, as plain sharded entities and as a singleton, and answers questions
/// about its cluster. It serves them over HTTP on a port of its own.</summary>
internal sealed class ShopProbes : ExtensionIdProvider<ShopProbes>, IExtension
{
    public const int Port = 8081;
    public const string Singleton = "singleton";

    private static readonly TimeSpan AskMax = TimeSpan.FromSeconds(1);

    /// <summary>The argument that loads it into a shop.</summary>
    public static string Setting => $"--Akka:extensions:0={typeof(ShopProbes).FullName}, {typeof(ShopProbes).Assembly.GetName().Name}";

    public override ShopProbes CreateExtension(ExtendedActorSystem system)
    {
        _ = Task.Run(() => ServeAsync(system));
        return this;
    }

    private static async Task ServeAsync(ExtendedActorSystem system)
    {
        while (!system.HasExtension<ShardedKvExtension>())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100));
        }

        var store = ShardedKvExtension.Get(system).Store;
        var probe = Props.Create(() => new ProbeActor(store));
        var entities = await ClusterSharding.Get(system).StartAsync(
            "probes",
            probe,
            ClusterShardingSettings.Create(system).WithStateStoreMode(StateStoreMode.DData),
            new EachInItsOwnShard(),
            ShardAllocationStrategy.LeastShardAllocationStrategy(absoluteLimit: 12, relativeLimit: 1),
            PoisonPill.Instance);
        system.ActorOf(ClusterSingletonManager.Props(probe, ClusterSingletonManagerSettings.Create(system)), "probe");
        var singleton = system.ActorOf(ClusterSingletonProxy.Props("/user/probe", ClusterSingletonProxySettings.Create(system).WithBufferSize(0)));

        using var listener = new HttpListener { Prefixes = { $"http://{system.Provider.DefaultAddress.Host}:{Port}/" } };
        listener.Start();
        while (true)
        {
            _ = RespondAsync(await listener.GetContextAsync(), path => AnswerAsync(system, entities, singleton, path));
        }
    }

    private static async Task<string?> AnswerAsync(ActorSystem system, IActorRef entities, IActorRef singleton, string[] path)
    {
        var (node, members) = (ShardedKvExtension.Get(system), Akka.Cluster.Cluster.Get(system).State.Members);
        return path switch
        {
            ["write", Singleton, var log] => await singleton.Ask<bool>(log, AskMax) ? "" : null,
            ["write", var id, var log] => await entities.Ask<bool>(new ShardingEnvelope(id, log), AskMax) ? "" : null,
            ["log", var log] => await node.Store.AskAsync(new Get(Key.FromText(log))) is Found found ? Encoding.ASCII.GetString(found.Value.Span) : null,
            ["up"] => $"{members.Count(member => member.Status == Akka.Cluster.MemberStatus.Up)} of {members.Count}",
            ["oldest"] => members.Min(Akka.Cluster.Member.AgeOrdering)?.Address.Host,
            ["leader"] => (await node.StatusAsync(AskMax)).Groups[0].LeaderNode,
            _ => null,
        };
    }

    private static async Task RespondAsync(HttpListenerContext context, Func<string[], Task<string?>> answer)
    {
        using var response = context.Response;
        response.StatusCode = (int)HttpStatusCode.ServiceUnavailable;
        if (await answer(context.Request.Url!.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries)) is { } text)
        {
            response.StatusCode = (int)HttpStatusCode.OK;
            await response.OutputStream.WriteAsync(Encoding.ASCII.GetBytes(text));
        }
    }

    /// <summary>Akka opens the envelopes itself.</summary>
    private sealed class EachInItsOwnShard : IMessageExtractor
    {
        public string? EntityId(object message) => null;

        public object EntityMessage(object message) => message;

        public string? ShardId(object message) => EntityId(message);

        public string ShardId(string entityId, object? messageHint = null) => entityId;
    }
}
