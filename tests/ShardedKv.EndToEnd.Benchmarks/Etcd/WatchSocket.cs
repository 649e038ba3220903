using System.Net.Sockets;
using System.Text;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>One program that watches, on a connection of its own. It looks for nothing but the value that is put: both protocols send it as it is, and reading more would measure this process.</summary>
internal sealed class WatchSocket : IDisposable
{
    private readonly Socket _socket;
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Action _told;
    private readonly byte[] _buffer = new byte[8 * 1024];
    private byte[] _awaited = [];

    private WatchSocket(Socket socket, Action told) => (_socket, _told) = (socket, told);

    /// <param name="request">As it goes over the wire.</param>
    /// <param name="begun">What the server says once nothing is missed any more.</param>
    /// <param name="told">Called once for each value, on the thread that has read it.</param>
    public static async Task<WatchSocket> OpenAsync(Uri address, ReadOnlyMemory<byte> request, string begun, Action told)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(address.DnsSafeHost, address.Port);
        await socket.SendAsync(request);
        var watch = new WatchSocket(socket, told);
        _ = watch.ReadAsync(Encoding.UTF8.GetBytes(begun));
        await watch._begun.Task.WaitAsync(TimeSpan.FromSeconds(30));
        return watch;
    }

    public void Await(byte[] value) => Volatile.Write(ref _awaited, value);

    /// <inheritdoc />
    public void Dispose() => _socket.Dispose();

    private async Task ReadAsync(byte[] begun)
    {
        var kept = 0;
        try
        {
            while (await _socket.ReceiveAsync(_buffer.AsMemory(kept)) is > 0 and var read)
            {
                var text = _buffer.AsMemory(0, kept + read);
                if (!_begun.Task.IsCompleted && text.Span.IndexOf(begun) >= 0)
                {
                    _begun.SetResult();
                }

                var awaited = Volatile.Read(ref _awaited);
                if (awaited.Length > 0 && text.Span.IndexOf(awaited) >= 0)
                {
                    Volatile.Write(ref _awaited, []);
                    _told();
                }

                // What is looked for may come in two pieces.
                kept = Math.Min(text.Length, 64);
                text[^kept..].CopyTo(_buffer);
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            _begun.TrySetException(closed);
        }

        _begun.TrySetException(new IOException("The server has ended the watch."));
    }
}
