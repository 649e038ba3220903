using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using ShardedKv.Node.Admission;

namespace ShardedKv.Node.Framing;

/// <summary>The connection middleware that puts a <see cref="RequestReader"/> between the transport and Kestrel's
/// parser, and with HTTP/2 a <see cref="GoAwayWriter"/> behind its output.</summary>
internal sealed class MarkedTransport(IDuplexPipe transport, ClientConnection? client) : IDuplexPipe
{
    /// <inheritdoc />
    public PipeReader Input { get; } = new RequestReader(transport.Input, client);

    /// <inheritdoc />
    public PipeWriter Output { get; } = client?.WrapOutput(transport.Output) ?? transport.Output;

    /// <summary>Goes into <c>ListenOptions.Use</c>, behind TLS where there is TLS.</summary>
    public static ConnectionDelegate Wrap(ConnectionDelegate next) => async connection =>
    {
        var transport = connection.Transport;
        connection.Transport = new MarkedTransport(transport, connection.Features.Get<ClientConnection>());
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            connection.Transport = transport;
        }
    };
}
