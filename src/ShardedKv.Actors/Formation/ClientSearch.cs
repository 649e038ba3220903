using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Actors.Formation;

/// <summary>Finds the store's nodes for a client whose settings name none, whenever one of them is missing.</summary>
#pragma warning disable CA1001 // What an actor holds is disposed of in PostStop.
internal sealed class ClientSearch : UntypedActor, IWithTimers
#pragma warning restore CA1001
{
    private readonly IActorRef _client;
    private readonly FormationMessenger _post;
    private readonly PeerLookout _lookout;
    private bool _hasFound;

    public ClientSearch(FormationOptions options, NodeName name, IActorRef client)
    {
        _client = client;
        var self = new FirstNode(name, default, FormationMessenger.AddressOf(Context.System));
        _post = new FormationMessenger(Context, options, self, Context.GetLogger());
        _lookout = new PeerLookout(_post, client);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Context.Watch(_client);
        Timers.StartPeriodicTimer(Due.Ask, Due.Ask, TimeSpan.Zero, PeerSearchBackoff.Tick);
    }

    protected override void PostStop() => _post.Dispose();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Due.Ask:
                _lookout.Tick();
                break;
            case Presence presence:
                _lookout.Take(presence);
                break;
            case ContactsFound found:
                _post.Take(found);
                _lookout.AskAround();
                break;
            case string text when _post.Open(text) is (var from,
                DiscoveryBootstrapMessage.Greeting { Cluster.IsEmpty: false } greeting):
                // Whoever answers is there. Those that it names may have moved or left, so they are only tried once.
                var founders = _hasFound ? [] : greeting.Cluster.Where(node => node.Name != from.Name);
                _hasFound = true;
                _lookout.Heard(from);
                _client.Tell(new NodesFound([from, .. founders]));
                break;
            case Terminated:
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
