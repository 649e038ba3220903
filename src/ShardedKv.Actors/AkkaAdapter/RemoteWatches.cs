using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Akka.Remote;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>Lists and ends the watches that this system's actors keep on actors of other systems.</summary>
internal sealed class RemoteWatches(ExtendedActorSystem system)
{
    private readonly IActorRef _remoteWatcher = ((IRemoteActorRefProvider)system.Provider).RemoteWatcher;

    /// <returns>Null if the message is not the answer to <see cref="List"/>.</returns>
    public static IEnumerable<(IActorRef Watched, IActorRef Watcher)>? In(object message) =>
        (message as RemoteWatcher.Stats)?.WatchingRefs;

    public void List(IActorRef replyTo) => _remoteWatcher.Tell(RemoteWatcher.Stats.Empty, replyTo);

    /// <summary>Tells the watcher that the watched actor has ended together with its actor system.</summary>
    public void End(IActorRef watched, IActorRef watcher)
    {
        if ((watched, watcher) is (IInternalActorRef remote, IInternalActorRef local))
        {
            local.SendSystemMessage(
                new DeathWatchNotification(remote, existenceConfirmed: false, addressTerminated: true));
            _remoteWatcher.Tell(new RemoteWatcher.UnwatchRemote(remote, local));
        }
    }
}
