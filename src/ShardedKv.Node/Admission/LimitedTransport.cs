using System.Net;
using Microsoft.AspNetCore.Connections;

namespace ShardedKv.Node.Admission;

/// <summary>Accepts a connection only when the <see cref="ConnectionTable"/> has room for it.</summary>
/// <remarks>
/// Kestrel's own limit accepts first and closes later, so a burst would use up the descriptors all the same. Here the
/// surplus waits in the system's backlog, where it takes none.
/// </remarks>
internal sealed class LimitedTransport(IConnectionListenerFactory sockets, ClientLimits limits)
    : IConnectionListenerFactory
{
    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await sockets.BindAsync(endpoint, cancellationToken).ConfigureAwait(false), limits);

    /// <summary>Goes first into <c>ListenOptions.Use</c>. It gives each connection's place back at its end.</summary>
    public static ConnectionDelegate Wrap(ConnectionDelegate next) => async connection =>
    {
        using var client = connection.Features.Get<ClientConnection>();
        await next(connection).ConfigureAwait(false);
    };

    private sealed class Listener : IConnectionListener
    {
        private static readonly TimeSpan FullPause = TimeSpan.FromMilliseconds(10);
        private static readonly TimeSpan CountInterval = TimeSpan.FromSeconds(1);

        private readonly IConnectionListener _sockets;
        private readonly ClientLimits _limits;
        private readonly ConnectionTable _table;
        private readonly Timer _counting;
        private long _countedAt;
        private volatile bool _isUnbound;

        public Listener(IConnectionListener sockets, ClientLimits limits)
        {
            (_sockets, _limits, _table) = (sockets, limits, limits.Connections!);
            FollowDescriptors();

            // The replicas may not have opened their stores yet, so the first connection counts again.
            _countedAt = 0;
            _counting = new Timer(_ => FollowDescriptorsUnlessIdle(), null, CountInterval, CountInterval);
        }

        public EndPoint EndPoint => _sockets.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (!_table.HasSpace && !_isUnbound)
            {
                _table.WastedSpares(Environment.TickCount64).ForEach(spare => spare.Close());
                await Task.Delay(FullPause, cancellationToken).ConfigureAwait(false);
            }

            var connection = await _sockets.AcceptAsync(cancellationToken).ConfigureAwait(false);
            if (Environment.TickCount64 - Volatile.Read(ref _countedAt) > 2 * CountInterval.TotalMilliseconds)
            {
                // Nobody has counted while there was no connection, and this may be the first of a burst.
                FollowDescriptors();
            }

            connection?.Features.Set(new ClientConnection(connection, _limits));
            return connection;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            _isUnbound = true;
            return _sockets.UnbindAsync(cancellationToken);
        }

        public async ValueTask DisposeAsync()
        {
            _isUnbound = true;
            await _counting.DisposeAsync().ConfigureAwait(false);
            await _sockets.DisposeAsync().ConfigureAwait(false);
        }

        private void FollowDescriptorsUnlessIdle()
        {
            if (_table.Count > 0)
            {
                FollowDescriptors();
            }
        }

        /// <summary>The node opens more files when it gets more replicas, and an operator can change the limit.</summary>
        private void FollowDescriptors()
        {
            Volatile.Write(ref _countedAt, Environment.TickCount64);
            if (Descriptors.ConnectionsAllowed(_table.Count) is { } allowed)
            {
                _table.LimitTo(allowed, Environment.TickCount64).ForEach(surplus => surplus.Close());
            }
        }
    }
}
