using System.Collections.Concurrent;
using System.Net.Security;
using ShardedKv.Client.Certificates;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client.Http;

/// <summary>Sends the requests of a <see cref="BlockingCall"/> over connections that each have a thread of their own.
/// </summary>
/// <remarks><see cref="HttpClient.Send(HttpRequestMessage)"/> would not do. It needs the thread pool to open a
/// connection, to read from one that has TLS or has been idle, and for its timeouts.</remarks>
internal sealed class BlockingHandler(KvClientOptions options) : HttpMessageHandler
{
    /// <summary>To one node. A further request waits for a connection, for at most
    /// <see cref="NodeHandlers.ConnectTimeMax"/>.</summary>
    private const int ConnectionsMax = 256;

    private readonly ConcurrentDictionary<string, Connections> _nodes = [];

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var call = BlockingCall.Current ?? throw new InvalidOperationException("Only blocking calls use this handler.");
        var node = _nodes.GetOrAdd(
            request.RequestUri!.GetLeftPart(UriPartial.Authority), _ => new(request.RequestUri, TlsFor(request)));
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var connectLimit = BlockingCall.CancelAfter(abort, NodeHandlers.ConnectTimeMax)!;
        var exchange = new Exchange(HttpFraming.HeadOf(request), request.Content, connectLimit, abort.Token);
        try
        {
            return await call.Update(() => node.SendAsync(exchange)).WaitAsync(abort.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TaskCanceledException("No connection was made in time.", new TimeoutException());
        }
    }

    protected override void Dispose(bool disposing)
    {
        foreach (var node in _nodes.Values)
        {
            node.Close();
        }

        base.Dispose(disposing);
    }

    /// <returns>Null for plain HTTP.</returns>
    private SslClientAuthenticationOptions? TlsFor(HttpRequestMessage request)
    {
        if (request.RequestUri!.Scheme != Uri.UriSchemeHttps)
        {
            return null;
        }

        // As with .NET's own handler, a Host header also says which name the certificate must have.
        var tls = ClientTls.Of(options);
        tls.TargetHost = (request.Headers.Host is { } host ? new Uri($"https://{host}") : request.RequestUri).IdnHost;
        return tls;
    }

    /// <param name="ConnectLimit">Is disposed once the request has a connection.</param>
    private sealed record Exchange(byte[] Head, HttpContent? Body, ITimer ConnectLimit, CancellationToken Abort)
    {
        public TaskCompletionSource<HttpResponseMessage> Response { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>The threads that serve one node, and the requests that wait for them.</summary>
    private sealed class Connections(Uri node, SslClientAuthenticationOptions? tls)
    {
        // This is also the monitor that guards all fields.
        private readonly Queue<Exchange> _waiting = [];
        private int _threads;
        private int _idle;
        private bool _isClosed;

        public Task<HttpResponseMessage> SendAsync(Exchange exchange)
        {
            lock (_waiting)
            {
                if (_idle <= _waiting.Count && _threads < ConnectionsMax)
                {
                    new Thread(Run) { IsBackground = true, Name = "sharded-kv.http" }.UnsafeStart();
                    _threads++;
                }

                _waiting.Enqueue(exchange);
                Monitor.Pulse(_waiting);
            }

            return exchange.Response.Task;
        }

        public void Close()
        {
            lock (_waiting)
            {
                _isClosed = true;
                Monitor.PulseAll(_waiting);
            }
        }

        private void Run()
        {
            var connection = new BlockingConnection(node, tls);
            while (Next(connection) is { } exchange)
            {
                Serve(exchange, ref connection);
            }

            connection.Dispose();
        }

        /// <returns>Null if no request has come in the connection's lifetime. The thread then ends.</returns>
        private Exchange? Next(BlockingConnection connection)
        {
            lock (_waiting)
            {
                while (_waiting.Count == 0 && !_isClosed && connection.LifeLeft is { Ticks: > 0 } patience)
                {
                    _idle++;
                    Monitor.Wait(_waiting, patience);
                    _idle--;
                }

                if (!_waiting.TryDequeue(out var next))
                {
                    _threads--;
                }

                return next;
            }
        }

        private void Serve(Exchange exchange, ref BlockingConnection connection)
        {
            try
            {
                if (!connection.IsUsable)
                {
                    connection.Dispose();
                    connection = new BlockingConnection(node, tls);
                }

                connection.Open(exchange.Abort);
                exchange.ConnectLimit.Dispose();
                exchange.Response.SetResult(connection.Send(exchange.Head, exchange.Body, exchange.Abort));
            }
#pragma warning disable CA1031 // The caller gets the exception.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                connection.Dispose();
                _ = exchange.Abort.IsCancellationRequested
                    ? exchange.Response.TrySetCanceled(exchange.Abort)
                    : exchange.Response.TrySetException(failure);
            }
        }
    }
}
