using Akka.Actor;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Nodes;

/// <summary>Keeps an emptied first bootstrap node from founding a second cluster. On that node it times the listening.
/// On the others it calls that node after it has left the cluster, when no link calls it any more.</summary>
/// <param name="isListed">The settings list the bootstrap nodes. With discovery, an empty node asks by itself.</param>
internal sealed class FoundingWork(NodeSpec spec, NodeParts node, ITimerScheduler timers, bool isListed)
{
    /// <summary>A caller may need this many times as long to say who it is, for example after a TLS handshake.
    /// </summary>
    private const int CallerFactor = 3;

    private const long PauseAfterAnswerMilliseconds = 1_000;

    private static readonly TimeSpan ListenInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan CallInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ConnectMax = TimeSpan.FromSeconds(1);

    private long? _begunAt;

    // Its result is the time from which the next call may be made.
    private Task<long> _call = Task.FromResult(0L);

    private long Now => spec.Clock.Now.Milliseconds;

    /// <summary>Call at the start, on each tick of the node, and on <see cref="NodeDue.Founding"/>.</summary>
    public void Look()
    {
        if (!node.IsOpen || spec.Door is not { } door)
        {
            return;
        }

        if (node.Entry.Entry.IsListening)
        {
            Listen(door);
        }
        else if (isListed && node.Meta is not null && spec.Settings.BootstrapNodes is [var first, ..]
            && first.Name != spec.Settings.Node && !node.Peers.Contains(first.Name)
            && door.Links.AddressOf(first.Address) is { } address)
        {
            if (_call.IsCompletedSuccessfully && Now >= _call.Result)
            {
                _call = CallAsync(door.Links, address, HelloTo(first));
            }

            timers.StartSingleTimer(NodeDue.Founding, NodeDue.Founding, CallInterval);
        }
    }

    /// <summary>Somebody says hello who may be of a cluster that this node does not belong to.</summary>
    public void Hear(PeerWire.Hello hello)
    {
        if (node.IsOpen && hello.AsCall() is { } call && node.Entry.Take(call))
        {
            node.Connections.Meet(hello.Identity, node.Self, node.Replicas.Hosted());
        }
    }

    // The time counts from the opening of the port, so that it overlaps the rest of the start.
    private void Listen(LinkDoor door)
    {
        _begunAt ??= Now;
        var time = (long)spec.Settings.ListenFor.TotalMilliseconds;
        if (Now >= (door.HadCallers ? _begunAt + (CallerFactor * time) : door.OpenedAt + time))
        {
            node.Entry.StopListening();
        }
        else
        {
            timers.StartSingleTimer(NodeDue.Founding, NodeDue.Founding, ListenInterval);
        }
    }

    private PeerWire.Hello HelloTo(BootstrapNode first)
    {
        var wasMember = spec.Directory.Bootstrap?.Find(first.Name) is not null
            || node.Meta!.Drained.Any(drained => drained.Name == first.Name);
        return new PeerWire.Hello(node.Self, 0, 0)
        {
            Callee = first.Name,
            CalleeAddress = wasMember ? first.Address : "",
            Leads = [.. node.Replicas.Replicas.Leaders.Where(leader => leader.Node == node.Self.Node).Take(1)],
        };
    }

    /// <summary>The connection ends by itself, because no link lets it in.</summary>
    private async Task<long> CallAsync(ILinkTransport links, string address, PeerWire.Hello hello)
    {
        using var patience = new CancellationTokenSource(ConnectMax);
        LinkPipe? pipe = null;
        try
        {
            pipe = await links.ConnectAsync(address, patience.Token).ConfigureAwait(false);
            new PeerConnection(pipe, isOwn: true, spec.Settings.Peer, () => Now).Begin(ActorRefs.Nobody, hello);
            return Now + PauseAfterAnswerMilliseconds;
        }
        catch (Exception)
        {
            // That nobody answers is the normal case.
            pipe?.Dispose();
            return Now;
        }
    }
}
