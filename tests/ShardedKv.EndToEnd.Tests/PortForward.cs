using System.Net;
using System.Net.Sockets;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>
/// One node as a client outside of the cluster's network has it. In the node's answers, every announced address is
/// changed to 127.0.0.2, where no node listens.
/// </summary>
internal sealed class PortForward : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public PortForward(Uri node)
    {
        _listener.Start();
        _ = AcceptAsync(node);
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    public void Dispose() => _listener.Dispose();

    private static async Task ForwardAsync(TcpClient client, Uri node)
    {
        using var from = client;
        using var to = new TcpClient();
        await to.ConnectAsync(node.Host, node.Port);
        await Task.WhenAny(from.GetStream().CopyToAsync(to.GetStream()), AnswerAsync(to.GetStream(), from.GetStream()));
    }

    private static async Task AnswerAsync(Stream node, Stream client)
    {
        var buffer = new byte[256 * 1024];
        while (await node.ReadAsync(buffer) is > 0 and var read)
        {
            while (buffer.AsSpan(0, read).IndexOf("127.0.0.1:"u8) is >= 0 and var at)
            {
                "127.0.0.2:"u8.CopyTo(buffer.AsSpan(at));
            }

            await client.WriteAsync(buffer.AsMemory(0, read));
        }
    }

    /// <summary>Ends with an exception when the listener is disposed of.</summary>
    private async Task AcceptAsync(Uri node)
    {
        while (true)
        {
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync(), node);
        }
    }
}
