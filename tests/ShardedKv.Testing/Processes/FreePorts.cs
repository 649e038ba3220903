using System.Net;
using System.Net.Sockets;

namespace ShardedKv.Testing.Processes;

/// <summary>Blocks of neighbouring ports that stay free until a test's nodes listen on them, which takes seconds, and while one is restarted.</summary>
/// <remarks>They lie below 32768, from where on Linux gives ports to whoever connects or asks for any. This process listens on the port before each block for as long as it lives, which keeps
/// other test processes off it. Every second thousand is left to the nodes' links, which listen 1000 above remoting.</remarks>
public static class FreePorts
{
    private const int SlotPorts = 25;

    private static readonly int[] Thousands = [12_000, 14_000, 16_000, 18_000, 20_000, 26_000, 28_000, 30_000];
    private static readonly List<TcpListener> Guards = [];
    private static readonly Queue<int> Singles = [];

    /// <summary>A port that no other test gets, also while nothing listens on it. The system would give a port of its
    /// own choice to another test's server as soon as it is closed.</summary>
    public static int One()
    {
        lock (Singles)
        {
            if (Singles.Count == 0)
            {
                var (first, _) = Blocks((SlotPorts - 1) / 2);
                Enumerable.Range(first, SlotPorts - 1).ToList().ForEach(Singles.Enqueue);
            }

            return Singles.Dequeue();
        }
    }

    /// <summary>An address that refuses connections.</summary>
    public static Uri Closed() => new($"http://127.0.0.1:{One()}");

    /// <summary>Two blocks of <paramref name="count"/> ports, the first for HTTP, the second for remoting.</summary>
    public static (int Http, int Remote) Blocks(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, (SlotPorts - 1) / 2);
        int[] slots = [.. Thousands.SelectMany(thousand => Enumerable.Range(0, 1000 / SlotPorts).Select(slot => thousand + (slot * SlotPorts)))];

        // Not the same ones as the process before, whose nodes may still be ending.
        Random.Shared.Shuffle(slots);
        lock (Guards)
        {
            foreach (var slot in slots)
            {
                if (Listen(slot) is not { } guard)
                {
                    continue;
                }

                Guards.Add(guard);
                if (Enumerable.Range(slot + 1, 2 * count).All(IsFree))
                {
                    return (slot + 1, slot + 1 + count);
                }
            }
        }

        throw new InvalidOperationException($"None of the {slots.Length} blocks of ports between {Thousands[0]} and {Thousands[^1] + 1000} is free.");
    }

    private static bool IsFree(int port)
    {
        using var listener = Listen(port);
        return listener is not null;
    }

    /// <returns>Null: it is taken.</returns>
    private static TcpListener? Listen(int port)
    {
        var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return listener;
        }
        catch (SocketException)
        {
            listener.Dispose();
            return null;
        }
    }
}
