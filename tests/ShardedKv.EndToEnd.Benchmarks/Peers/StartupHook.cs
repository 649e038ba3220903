using System.Net.Sockets;

/// <summary>Lets a benchmark ask any .NET process how much it has allocated. The runtime calls this type by its name if
/// <c>DOTNET_STARTUP_HOOKS</c> names this assembly.</summary>
#pragma warning disable CA1050 // The runtime looks for it outside all namespaces.
internal static class StartupHook
#pragma warning restore CA1050
{
    public static void Initialize() => new Thread(Answer) { IsBackground = true }.Start();

    /// <returns>Zero for a process without this hook.</returns>
    public static long AllocatedBy(int process)
    {
        using var socket = NewSocket();
        try
        {
            socket.Connect(AddressOf(process));
        }
        catch (SocketException)
        {
            return 0;
        }

        using var reader = new BinaryReader(new NetworkStream(socket));
        return reader.ReadInt64();
    }

    private static void Answer()
    {
        using var listener = NewSocket();
        listener.Bind(AddressOf(Environment.ProcessId));
        listener.Listen();
        while (true)
        {
            using var asker = listener.Accept();
            asker.Send(BitConverter.GetBytes(GC.GetTotalAllocatedBytes(precise: true)));
        }
    }

    private static Socket NewSocket() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    /// <summary>An address in Linux's abstract namespace, which leaves no file behind.</summary>
    private static UnixDomainSocketEndPoint AddressOf(int process) => new($"\0sharded-kv-allocated-{process}");
}
