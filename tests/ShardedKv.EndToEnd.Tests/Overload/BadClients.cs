using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;

namespace ShardedKv.EndToEnd.Tests.Overload;

/// <summary>Many HTTP clients that misbehave. Each connects again a second after the node has closed its connection.
/// </summary>
internal sealed class BadClients : IAsyncDisposable
{
    private const int Mebibyte = ScarceCluster.Mebibyte;

    private static readonly byte[] Filler = [.. Enumerable.Repeat((byte)' ', 8 * Mebibyte)];
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private static readonly string[] Reads =
    [
        Head("GET /v1/kv/big/1"), Head("GET /v1/kv/big/2"), Head("GET /v1/kv/large"), Head("GET /v1/kv?prefix=big/"),
        Json("/v1/get-many", """["big/1","big/2","big/3","big/4","big/5","big/6"]"""), Head("GET /v1/kv/big/3"),
        Json("/v1/transaction", """{"then":[{"op":"get","key":"medium"}]}"""), Head("GET /v1/shards/1/export"),
        string.Concat(Enumerable.Repeat(Head("GET /metrics"), 20)),
    ];

    private readonly CancellationTokenSource _end = new();
    private readonly IPEndPoint _node;
    private readonly string _since;
    private readonly Task _all;

    /// <param name="since">The token for <see cref="Misbehaviour.FarBehind"/>.</param>
    public BadClients(Uri node, Misbehaviour how, int count, string since = "")
    {
        _since = since;
        _node = new IPEndPoint(IPAddress.Loopback, node.Port);
        _all = Task.WhenAll(Enumerable.Range(0, count).Select(number => Task.Run(() => RunAsync(how, number))));
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _all;
        _end.Dispose();
    }

    private static string Head(string line, string headers = "") => $"{line} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n";

    private static string Upload(string line, long length) => Head(line, $"Content-Length: {length}\r\n");

    private static string Json(string path, string body) => Upload($"POST {path}", body.Length) + body;

    /// <summary>From now on this socket drops all that arrives, without an acknowledgement or a reset.</summary>
    private static void Vanish(Socket socket)
    {
        const int socketLevel = 1, attachFilter = 26;

        // A classic BPF program of one instruction, "return 0", and the structure that points to it.
        var program = GC.AllocateArray<long>(1, pinned: true);
        program[0] = 0x06;
        ReadOnlySpan<long> filter = [1, Marshal.UnsafeAddrOfPinnedArrayElement(program, 0)];
        socket.SetRawSocketOption(socketLevel, attachFilter, MemoryMarshal.AsBytes(filter));
        GC.KeepAlive(program);
    }

    private async Task RunAsync(Misbehaviour how, int number)
    {
        while (!_end.IsCancellationRequested)
        {
            try
            {
                using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                (socket.ReceiveBufferSize, socket.SendBufferSize) = (8 * 1024, 64 * 1024);
                socket.LingerState = new LingerOption(true, 0);
                await socket.ConnectAsync(_node, _end.Token);
                await MisbehaveAsync(socket, how, number);
            }
            catch (Exception ended) when (ended is SocketException or OperationCanceledException)
            {
                // The node has closed the connection, or the test is over.
            }

            await Task.Delay(Pause, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task MisbehaveAsync(Socket socket, Misbehaviour how, int number)
    {
        switch (how, number % 4)
        {
            case (Misbehaviour.Idle, < 3):
                break;
            case (Misbehaviour.Idle, _):
                await SendAsync(socket, "GET /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nUnfinished: x", 60_000);
                break;
            case (Misbehaviour.SlowUploads, _):
                await SendAsync(socket, Upload($"PUT /v1/kv/slow/{number}", Mebibyte), 16 * 1024);
                for (; socket.Available == 0; await Task.Delay(Pause, _end.Token))
                {
                    await SendAsync(socket, "", 1_000);
                }

                return;
            case (Misbehaviour.StalledUploads, < 2):
                await SendAsync(socket, Upload($"PUT /v1/kv/stalled/{number}", Mebibyte), Mebibyte - 1);
                break;
            case (Misbehaviour.StalledUploads, 2):
                await SendAsync(socket, Upload("POST /v1/put-many", 8 * Mebibyte), (8 * Mebibyte) - 1);
                break;
            case (Misbehaviour.StalledUploads, _):
                await SendAsync(socket, Upload($"PUT /v1/kv/stalled/{number}", 1L << 30), 200_000);
                break;
            case (Misbehaviour.StalledDownloads, _):
                await SendAsync(socket, Reads[number % Reads.Length]);
                await UntilBrokenAsync(socket);
                return;
            case (Misbehaviour.StalledWatchers, < 3):
                await SendAsync(socket, Head("GET /v1/watch?prefix=medium"));
                await UntilBrokenAsync(socket);
                return;
            case (Misbehaviour.StalledWatchers, _):
                var acquire = $$"""{"op":"acquire","lock":"l","holder":"{{number}}","expiresAfterMs":3000}""";
                await SendAsync(socket, Json("/v1/lock?timeout=5s", acquire));
                break;
            case (Misbehaviour.FarBehind, _):
                await SendAsync(socket, Head($"GET /v1/watch?since={_since}"));
                await UntilBrokenAsync(socket);
                return;
            case (Misbehaviour.GoneWatchers, _):
                await SendAsync(socket, Head("GET /v1/watch?prefix=medium"));
                await socket.ReceiveAsync(new byte[1], _end.Token);
                Vanish(socket);
                await Task.Delay(Timeout.Infinite, _end.Token);
                return;
            case (Misbehaviour.Gone, var kind):
                string[] requests = [Head("GET /v1/watch?prefix=medium"), Reads[0], Upload("PUT /v1/kv/gone", 9), ""];
                await SendAsync(socket, requests[kind]);
                Vanish(socket);
                await Task.Delay(Timeout.Infinite, _end.Token);
                return;
            default:
                await AskWithoutPauseAsync(socket, number);
                return;
        }

        await socket.ReceiveAsync(new byte[1], _end.Token);
    }

    private async Task AskWithoutPauseAsync(Socket socket, int number)
    {
        var answer = new byte[1024];
        do
        {
            await SendAsync(socket, Upload($"PUT /v1/kv/many/{number}", 100), 100);
        }
        while (await socket.ReceiveAsync(answer, _end.Token) > 0 && answer.AsSpan().StartsWith("HTTP/1.1 204"u8));
    }

    /// <summary>Reads nothing.</summary>
    private async Task UntilBrokenAsync(Socket socket)
    {
        while (!socket.Poll(0, SelectMode.SelectError) && socket.Connected)
        {
            await Task.Delay(Pause, _end.Token);
        }
    }

    private async Task SendAsync(Socket socket, string text, int fillerBytes = 0)
    {
        await socket.SendAsync(Encoding.ASCII.GetBytes(text), _end.Token);
        if (fillerBytes > 0)
        {
            await socket.SendAsync(Filler.AsMemory(0, fillerBytes), _end.Token);
        }
    }
}

public enum Misbehaviour
{
    /// <summary>They send small writes as fast as they are answered.</summary>
    TooMany,

    /// <summary>They send nothing, or a long head without an end.</summary>
    Idle,

    /// <summary>They send a value of 1 MiB at 1 kB a second.</summary>
    SlowUploads,

    /// <summary>They stop in the middle of a value, of many values or of a large value.</summary>
    StalledUploads,

    /// <summary>They ask for large responses of every kind, and do not read them.</summary>
    StalledDownloads,

    /// <summary>They watch a key that changes and do not read, or wait for a lock.</summary>
    StalledWatchers,

    /// <summary>They continue a watch of all keys from long ago, and do not read.</summary>
    FarBehind,

    /// <summary>Their machines disappear in the middle of a request.</summary>
    Gone,

    /// <summary>Watchers that vanish once their stream has begun.</summary>
    GoneWatchers,
}
