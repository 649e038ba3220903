using System.Net.Sockets;
using System.Runtime.InteropServices;
using ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Lets a benchmark ask any .NET process what it has done. The runtime calls this type by its name if
/// <c>DOTNET_STARTUP_HOOKS</c> names this assembly.</summary>
#pragma warning disable CA1050 // The runtime looks for it outside all namespaces.
internal static class StartupHook
#pragma warning restore CA1050
{
    public static void Initialize() => new Thread(Answer) { IsBackground = true }.Start();

    /// <returns>Zero for a process without this hook.</returns>
    public static StepCounts CountsOf(int process)
    {
        using var socket = NewSocket();
        try
        {
            socket.Connect(AddressOf(process));
        }
        catch (SocketException)
        {
            return default;
        }

        var counts = default(StepCounts);
        using var stream = new NetworkStream(socket);
        stream.ReadExactly(MemoryMarshal.AsBytes(new Span<StepCounts>(ref counts)));
        return counts;
    }

    private static void Answer()
    {
        using var listener = NewSocket();
        listener.Bind(AddressOf(Environment.ProcessId));
        listener.Listen();
        while (true)
        {
            using var asker = listener.Accept();
            asker.Send(MemoryMarshal.AsBytes([StepCounts.OfThisProcess()]));
        }
    }

    private static Socket NewSocket() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    /// <summary>An address in Linux's abstract namespace, which leaves no file behind.</summary>
    private static UnixDomainSocketEndPoint AddressOf(int process) => new($"\0sharded-kv-allocated-{process}");
}
