using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using ShardedKv.EndToEnd.Benchmarks.Gaps;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>Measures what one TCP connection carries between two namespaces, with this program at both ends.</summary>
internal static class PlainTcp
{
    public const string Command = "plain-tcp";

    private const int Port = 5_201;

    /// <summary>The rate is that of the time after TCP's slow start.</summary>
    private const double WarmupSeconds = 2;
    private const double MeasuredSeconds = 3;

    /// <returns>MB/s.</returns>
    public static async Task<double> MeasureAsync(int from, int to, CancellationToken stop)
    {
        var (program, address) = (Environment.ProcessPath!, TestNetwork.Address(to));
        using var receiver = new NetworkProcess(to, program, [Command, "receive", address]);
        using var sender = new NetworkProcess(from, program, [Command, "send", address]);
        receiver.Start();
        sender.Start();
        await receiver.EndAsync().WaitAsync(TimeSpan.FromSeconds(30), stop);
        return double.Parse(string.Concat(receiver.Lines), CultureInfo.InvariantCulture);
    }

    public static async Task RunAsync(string role, string address)
    {
        var (place, buffer) = (new IPEndPoint(IPAddress.Parse(address), Port), new byte[1 << 20]);
        using var late = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        await (role == "send" ? SendAsync(place, buffer, late.Token) : ReceiveAsync(place, buffer, late.Token));
    }

    private static async Task SendAsync(IPEndPoint place, byte[] buffer, CancellationToken late)
    {
        while (true)
        {
            try
            {
                using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(place, late);
                while (true)
                {
                    await socket.SendAsync(buffer, late);
                }
            }
            catch (SocketException)
            {
                // The receiver does not listen yet, or has finished and this process is about to be ended.
                await Task.Delay(50, late);
            }
        }
    }

    private static async Task ReceiveAsync(IPEndPoint place, byte[] buffer, CancellationToken late)
    {
        using var listener = new TcpListener(place);
        listener.Start();
        using var socket = await listener.AcceptSocketAsync(late);
        var (since, bytes) = (Stopwatch.StartNew(), 0L);
        while (since.Elapsed.TotalSeconds < WarmupSeconds + MeasuredSeconds)
        {
            var received = await socket.ReceiveAsync(buffer, late);
            bytes += since.Elapsed.TotalSeconds > WarmupSeconds ? received : 0;
        }

        Console.WriteLine((bytes / MeasuredSeconds / 1e6).ToString(CultureInfo.InvariantCulture));
    }
}
