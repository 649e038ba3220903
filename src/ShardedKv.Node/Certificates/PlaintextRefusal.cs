using System.IO.Pipelines;
using System.Text;

namespace ShardedKv.Node.Certificates;

/// <summary>Answers plain HTTP on a port that serves only HTTPS. The request is not parsed.</summary>
/// <remarks>A redirect would let a client go on sending its secrets in the clear without anybody noticing.</remarks>
internal static class PlaintextRefusal
{
    private const string Text = "This node serves only HTTPS. Use https:// in its address.\n";

    /// <summary>How long the client has to finish its request and read the response.</summary>
    private static readonly TimeSpan LingerMax = TimeSpan.FromSeconds(2);

    private static readonly byte[] Response = Encoding.ASCII.GetBytes(
        "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: text/plain\r\n"
        + $"Content-Length: {Text.Length}\r\n\r\n{Text}");

    /// <exception cref="OperationCanceledException">The client has not closed the connection in time.</exception>
    public static async Task SendAsync(IDuplexPipe transport, CancellationToken cancellation)
    {
        using var linger = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        linger.CancelAfter(LingerMax);
        await transport.Output.WriteAsync(Response, linger.Token).ConfigureAwait(false);

        // Closing with unread bytes would reset the connection, and the client might never see the response.
        ReadResult read;
        do
        {
            read = await transport.Input.ReadAsync(linger.Token).ConfigureAwait(false);
            transport.Input.AdvanceTo(read.Buffer.End);
        }
        while (!read.IsCompleted);
    }
}
