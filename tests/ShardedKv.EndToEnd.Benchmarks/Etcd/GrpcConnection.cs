using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>One HTTP/2 connection that carries the unary gRPC calls of many clients.</summary>
/// <remarks>Not Grpc.Net.Client: a load generator shares the machine with what it measures. Here all answers of one read are taken in turn, the clients that
/// waited for them ask again meanwhile, and all they ask leaves with one write. It knows no more of either protocol than that takes: the headers of
/// answers are not decoded.</remarks>
internal sealed class GrpcConnection : IDisposable
{
    /// <summary>With requests of up to 400 bytes all fit into the 64 KiB that a server takes before it has said that it takes more.</summary>
    public const int ClientsMax = 100;

    private const int WindowAtFirst = 65_535;
    private const int WindowMore = int.MaxValue - WindowAtFirst;
    private const int FrameBytesMax = 16 * 1024;

    private readonly Lock _gate = new();
    private readonly Socket _socket;
    private readonly Dictionary<int, GrpcCall> _calls = [];
    private ArrayBufferWriter<byte> _next = new();
    private ArrayBufferWriter<byte> _leaving = new();
    private int _stream = 1;
    private int _window = WindowAtFirst;
    private int _received;
    private bool _isReading;
    private bool _isSending;

    private GrpcConnection(Socket socket) => _socket = socket;

    /// <summary>How a connection begins that only listens afterwards: the server may send 2 GiB, and its settings are taken as they are.</summary>
    public static byte[] Preface { get; } =
    [
        .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8,
        0, 0, 6, (byte)FrameType.Settings, 0, 0, 0, 0, 0, 0, 4, 0x7f, 0xff, 0xff, 0xff,
        0, 0, 0, (byte)FrameType.Settings, (byte)FrameFlags.Acknowledged, 0, 0, 0, 0,
        0, 0, 4, (byte)FrameType.WindowUpdate, 0, 0, 0, 0, 0, 0x7f, 0xfe, 0, 0,
    ];

    /// <summary>False for good once it broke.</summary>
    public bool IsOpen { get; private set; } = true;

    public static async Task<GrpcConnection> ConnectAsync(Uri address)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(address.DnsSafeHost, address.Port);
        var connection = new GrpcConnection(socket);

        // "Send as much as you like": the initial window of each stream (setting 4), and the connection's own.
        connection._next.Write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        connection.Write(FrameType.Settings, FrameFlags.None, [0, 4, 0x7f, 0xff, 0xff, 0xff]);
        connection.WidenWindow(WindowMore);
        await connection.SendAsync();
        _ = Task.Run(connection.ReadAsync);
        return connection;
    }

    /// <returns>Null for success, else what happened.</returns>
    public ValueTask<string?> CallAsync(GrpcRequest request, GrpcCall call)
    {
        call.Begin();
        lock (_gate)
        {
            if (!IsOpen)
            {
                call.End("connection");
                return call.Answer;
            }

            if (_window < request.DataBytes)
            {
                throw new InvalidOperationException($"The server takes {_window} bytes more at present: use more connections.");
            }

            _window -= request.DataBytes;
            _calls.Add(_stream, call);
            _next.Write(request.On(_stream));
            _stream += 2;
        }

        _ = SendAsync();
        return call.Answer;
    }

    /// <inheritdoc />
    public void Dispose() => _socket.Dispose();

    private async Task ReadAsync()
    {
        var buffer = new byte[4 * FrameBytesMax];
        var filled = 0;
        try
        {
            while (await _socket.ReceiveAsync(buffer.AsMemory(filled)) is > 0 and var read)
            {
                filled += read;
                SetReading(true);
                var taken = TakeFrames(buffer.AsSpan(0, filled));
                SetReading(false);
                buffer.AsSpan(taken, filled - taken).CopyTo(buffer);
                filled -= taken;
                _ = SendAsync();
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // Said to all who wait.
        }

        GrpcCall[] left;
        lock (_gate)
        {
            IsOpen = false;
            left = [.. _calls.Values];
            _calls.Clear();
        }

        Array.ForEach(left, call => call.End("connection"));
    }

    /// <returns>How many bytes were whole frames.</returns>
    private int TakeFrames(ReadOnlySpan<byte> bytes)
    {
        const int head = GrpcRequest.FrameHeadBytes;
        var taken = 0;
        while (bytes.Length - taken >= head)
        {
            var frame = bytes[taken..];
            var length = BinaryPrimitives.ReadInt32BigEndian(frame) >>> 8;
            if (frame.Length < head + length)
            {
                break;
            }

            Take((FrameType)frame[3], (FrameFlags)frame[4], BinaryPrimitives.ReadInt32BigEndian(frame[5..]), frame.Slice(head, length));
            taken += head + length;
        }

        return taken;
    }

    private void Take(FrameType type, FrameFlags flags, int stream, ReadOnlySpan<byte> payload)
    {
        switch (type)
        {
            case FrameType.Data when !flags.HasFlag(FrameFlags.Padded):
                Received(payload.Length);
                Find(stream)?.Take(payload);
                End(stream, flags);
                break;
            case FrameType.Data:
                throw new NotSupportedException("The server pads its data.");
            case FrameType.Headers:
                End(stream, flags);
                break;
            case FrameType.ResetStream:
                End(stream, FrameFlags.EndStream);
                break;
            case FrameType.Settings or FrameType.Ping when !flags.HasFlag(FrameFlags.Acknowledged):
                lock (_gate)
                {
                    Write(type, FrameFlags.Acknowledged, type == FrameType.Ping ? payload : []);
                }

                break;
            case FrameType.WindowUpdate when stream == 0:
                lock (_gate)
                {
                    _window += BinaryPrimitives.ReadInt32BigEndian(payload);
                }

                break;
        }
    }

    private GrpcCall? Find(int stream)
    {
        lock (_gate)
        {
            return _calls.GetValueOrDefault(stream);
        }
    }

    private void End(int stream, FrameFlags flags)
    {
        if (!flags.HasFlag(FrameFlags.EndStream))
        {
            return;
        }

        GrpcCall? call;
        lock (_gate)
        {
            _calls.Remove(stream, out call);
        }

        call?.End();
    }

    private void Received(int bytes)
    {
        _received += bytes;
        if (_received > WindowMore / 2)
        {
            lock (_gate)
            {
                WidenWindow(_received);
            }

            _received = 0;
        }
    }

    private void WidenWindow(int bytes)
    {
        Span<byte> more = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(more, bytes);
        Write(FrameType.WindowUpdate, FrameFlags.None, more);
    }

    private void Write(FrameType type, FrameFlags flags, ReadOnlySpan<byte> payload)
    {
        var frame = _next.GetSpan(GrpcRequest.FrameHeadBytes + payload.Length);
        GrpcRequest.WriteHead(frame, payload.Length, type, flags, 0);
        payload.CopyTo(frame[GrpcRequest.FrameHeadBytes..]);
        _next.Advance(GrpcRequest.FrameHeadBytes + payload.Length);
    }

    private void SetReading(bool isReading)
    {
        lock (_gate)
        {
            _isReading = isReading;
        }
    }

    /// <summary>All that is to leave, unless somebody sends already or the reader will in a moment.</summary>
    private async Task SendAsync()
    {
        lock (_gate)
        {
            if (_isReading || _isSending)
            {
                return;
            }

            _isSending = true;
        }

        try
        {
            while (TakeNext())
            {
                for (var sent = 0; sent < _leaving.WrittenCount;)
                {
                    sent += await _socket.SendAsync(_leaving.WrittenMemory[sent..]);
                }
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The reader finds the same and tells all who wait.
            _socket.Dispose();
        }
    }

    private bool TakeNext()
    {
        lock (_gate)
        {
            _leaving.ResetWrittenCount();
            (_next, _leaving) = (_leaving, _next);
            return _isSending = _leaving.WrittenCount > 0;
        }
    }
}
