using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Gatherings;

/// <summary>To a client: nodes of the store.</summary>
internal sealed record NodesFound(ImmutableArray<FirstNode> Nodes) : IDeadLetterSuppression;

/// <summary>Finds the store's nodes for a client whose settings name none: it asks around until one of them answers.</summary>
#pragma warning disable CA1001 // What an actor holds is disposed of in PostStop.
internal sealed class ClientSearch : UntypedActor, IWithTimers
#pragma warning restore CA1001
{
    private static readonly TimeSpan AskInterval = TimeSpan.FromMilliseconds(500);

    private readonly IActorRef _client;
    private readonly GatheringPost _post;

    public ClientSearch(GatheringOptions options, NodeName name, IActorRef client)
    {
        _client = client;
        _post = new GatheringPost(Context, options, new FirstNode(name, default, GatheringPost.AddressOf(Context.System)), Context.GetLogger());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(Due.Ask, Due.Ask, TimeSpan.Zero, AskInterval);

    protected override void PostStop() => _post.Dispose();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Due.Ask:
                _post.LookUp();
                break;
            case ContactsFound found:
                _post.Take(found);
                foreach (var address in _post.Contacts)
                {
                    _post.Send(address, new GatheringMessage.Question());
                }

                break;
            case string text when _post.Open(text) is (var from, GatheringMessage.Greeting { Cluster.IsEmpty: false } greeting):
                // Whoever answers is there; the others may have moved since the cluster was founded.
                _client.Tell(new NodesFound([from, .. greeting.Cluster.Where(node => node.Name != from.Name)]));
                Context.Stop(Self);
                break;
            case string:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>To itself, by timers.</summary>
    private enum Due
    {
        Ask,
    }
}
