using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using ShardedKv.Actors.Discovery;

namespace ShardedKv.Node.Tests.Discovery;

/// <summary>Knows only the names that a test enters. It serves SRV records on a loopback port.</summary>
internal sealed class FakeDns : IDisposable
{
    private readonly ConcurrentDictionary<string, IPAddress[]> _hosts = new();
    private readonly UdpClient _server = new(new IPEndPoint(IPAddress.Loopback, 0));

    public FakeDns() => _ = ServeAsync();

    /// <summary>The answer to every question for SRV records. Without any, the name does not exist.</summary>
    public (string Host, int Port)[] Services { get; set; } = [];

    /// <param name="addresses">Separated by spaces.</param>
    public void Enter(string name, string addresses) => _hosts[name] = Parse(addresses);

    /// <param name="own">The addresses of the machine, separated by spaces.</param>
    public NameResolver Resolver(string own = "127.0.0.1") => new()
    {
        AddressesAsync = (name, _) => _hosts.TryGetValue(name, out var addresses)
            ? Task.FromResult(addresses)
            : Task.FromException<IPAddress[]>(new SocketException((int)SocketError.HostNotFound, "no such host")),
        OwnAddresses = () => Parse(own),
        NameServer = (IPEndPoint)_server.Client.LocalEndPoint!,
    };

    public void Dispose() => _server.Dispose();

    private static IPAddress[] Parse(string addresses) =>
        [.. addresses.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse)];

    /// <summary>RFC 1035 §4.1 and RFC 2782. Each record points back at the question's name, at offset 12.</summary>
    private static byte[] Answer(byte[] query, (string Host, int Port)[] services)
    {
        var question = query[12..(Array.IndexOf(query, (byte)0, 12) + 5)];
        var code = (byte)(services.Length == 0 ? 0x83 : 0x80);
        List<byte> answer = [query[0], query[1], 0x85, code, 0, 1, 0, (byte)services.Length, 0, 0, 0, 0, .. question];
        foreach (var (host, port) in services)
        {
            var labels = host.Split('.')
                .SelectMany(label => Encoding.ASCII.GetBytes(label).Prepend((byte)label.Length));
            byte[] data = [0, 1, 0, 1, (byte)(port >> 8), (byte)port, .. labels, 0];
            byte[] record = [0xC0, 12, 0, 33, 0, 1, 0, 0, 0, 0, 0, (byte)data.Length, .. data];
            answer.AddRange(record);
        }

        return [.. answer];
    }

    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                var query = await _server.ReceiveAsync();
                await _server.SendAsync(Answer(query.Buffer, Services), query.RemoteEndPoint);
            }
        }
        catch (Exception closed) when (closed is ObjectDisposedException or SocketException)
        {
            // The test is over.
        }
    }
}
