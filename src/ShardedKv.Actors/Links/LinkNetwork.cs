using ShardedKv.Actors.Threads;

namespace ShardedKv.Actors.Links;

/// <summary>Carries the links between nodes of one process in memory, without ports, cuts nodes off from each other, and has them stand still or vanish: for tests.</summary>
/// <remarks>Each node's actor system is made with a <see cref="LinkSetup"/> of the same network:
/// <c>BootstrapSetup.Create().WithConfig(config).And(network.NodeSetup("n1:1"))</c>. The systems need no Akka.Remote (<c>akka.actor.provider = local</c>). What goes over it is not
/// cut.</remarks>
internal sealed class LinkNetwork
{
    private const string Scheme = "memory:";

    private readonly Lock _lock = new();
    private readonly Dictionary<string, MemoryLinks> _listening = new(StringComparer.Ordinal);
    private readonly HashSet<MemoryConnection> _connections = [];
    private readonly Dictionary<string, Standstill> _standstills = new(StringComparer.Ordinal);

    /// <summary>Cuts between two nodes, by their names in order. The task ends with the cut.</summary>
    private readonly Dictionary<(string, string), TaskCompletionSource> _cuts = [];

    /// <summary>For the actor system of a node, and again for the next one when it starts again.</summary>
    /// <param name="node">Its name in this network, which is what <c>bootstrap.nodes</c> has for it: of the form <c>host:port</c>, and otherwise free.</param>
    public LinkSetup NodeSetup(string node) => new(() => new MemoryLinks(this, node), StandstillOf(node));

    /// <summary>Until <see cref="Resume"/> the store's part of the node stands still, as in a process that the system has stopped: its connections stay, what it is sent waits, and so do
    /// requests of its own actors.</summary>
    /// <remarks>Its clock goes on. Resume it before its actor system is to end.</remarks>
    public void Pause(string node) => StandstillOf(node).Begin();

    /// <summary>The node goes on with what has come meanwhile.</summary>
    public void Resume(string node) => StandstillOf(node).End();

    /// <summary>The node is gone for all others at once, as after kill -9: its connections end, and it makes and takes no other. Its actor system is the caller's to end, before
    /// another one starts under this name.</summary>
    public void Kill(string node)
    {
        MemoryLinks? links;
        lock (_lock)
        {
            links = _listening.GetValueOrDefault(node);
            if (links is not null)
            {
                links.IsKilled = true;
            }
        }

        if (links is not null)
        {
            Leave(links);
        }
    }

    /// <summary>Until <see cref="Heal"/> nothing gets from one of the two to the other, and neither is told so. Their connections fall silent for good, as after a long cut of a
    /// real network, and new ones are not answered.</summary>
    public void Cut(string one, string other)
    {
        lock (_lock)
        {
            _cuts.TryAdd(Pair(one, other), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            foreach (var connection in _connections)
            {
                if (Pair(connection.From.Node, connection.To.Node) == Pair(one, other))
                {
                    connection.Cut();
                }
            }
        }
    }

    /// <summary>The two can connect again.</summary>
    public void Heal(string one, string other)
    {
        lock (_lock)
        {
            if (_cuts.Remove(Pair(one, other), out var cut))
            {
                cut.SetResult();
            }
        }
    }

    internal static string AddressOf(string node) => Scheme + node;

    /// <exception cref="LinkException">Another one listens by this name.</exception>
    internal void Listen(MemoryLinks links)
    {
        lock (_lock)
        {
            if (!_listening.TryAdd(links.Node, links))
            {
                throw new LinkException(
                    $"This network already has a node named {links.Node}. Give each node its own name, "
                    + "and stop a node before you start it again.");
            }
        }
    }

    /// <summary>Nobody finds it any more, and its connections end.</summary>
    internal void Leave(MemoryLinks links)
    {
        MemoryConnection[] own;
        lock (_lock)
        {
            if (_listening.GetValueOrDefault(links.Node) == links)
            {
                _listening.Remove(links.Node);
            }

            own = [.. _connections.Where(connection => connection.From == links || connection.To == links)];
        }

        foreach (var connection in own)
        {
            connection.EndOf(links);
        }
    }

    /// <exception cref="LinkException">Nobody answers there.</exception>
    internal async Task<LinkPipe> ConnectAsync(MemoryLinks from, string address, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        while (true)
        {
            var (connection, cut) = Connect(from, address);
            if (connection is not null)
            {
                connection.To.Accept(connection.Accepted);
                return connection.Dialled;
            }

            try
            {
                await cut!.WaitAsync(TcpLinks.ConnectTime, cancellation).ConfigureAwait(false);
            }
            catch (TimeoutException silence)
            {
                throw new LinkException(
                    $"Cannot connect to a node at {address}: no answer within {TcpLinks.ConnectTime.TotalSeconds:0} s. "
                    + "The network is partitioned.",
                    silence);
            }
        }
    }

    private static (string, string) Pair(string one, string other) => string.CompareOrdinal(one, other) < 0 ? (one, other) : (other, one);

    /// <returns>The connection, or the cut that is in its way.</returns>
    private (MemoryConnection? Connection, Task? Cut) Connect(MemoryLinks from, string address)
    {
        lock (_lock)
        {
            if (from.IsKilled)
            {
                throw new LinkException($"{from.Node} was killed and cannot open connections.");
            }

            var name = address.StartsWith(Scheme, StringComparison.Ordinal) ? address[Scheme.Length..] : "";
            if (_cuts.TryGetValue(Pair(from.Node, name), out var cut))
            {
                return (null, cut.Task);
            }

            var to = _listening.GetValueOrDefault(name)
                ?? throw new LinkException(
                    $"Cannot connect to a node at '{address}' in this in-memory network. "
                    + "All nodes of a cluster must use the same network.");
            var connection = new MemoryConnection(from, to, Forget);
            _connections.Add(connection);
            return (connection, null);
        }
    }

    private Standstill StandstillOf(string node)
    {
        lock (_lock)
        {
            if (!_standstills.TryGetValue(node, out var standstill))
            {
                _standstills.Add(node, standstill = new Standstill());
            }

            return standstill;
        }
    }

    private void Forget(MemoryConnection connection)
    {
        lock (_lock)
        {
            _connections.Remove(connection);
        }
    }
}
