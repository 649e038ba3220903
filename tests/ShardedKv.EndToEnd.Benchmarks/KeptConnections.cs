using ShardedKv.Cli.Bench;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>Runs loads over connections that stay open between them, so that short rounds do not measure TLS
/// handshakes. All runs must have the same addresses and the same size of values.</summary>
internal sealed class KeptConnections(Func<Uri, byte[], IBenchConnection> connect) : IDisposable
{
    private readonly List<IBenchConnection> _open = [];

    public Task<BenchResult> RunAsync(BenchSettings settings)
    {
        var next = 0;
        return new BenchRun(settings, Lend, null).RunAsync(CancellationToken.None);

        IBenchConnection Lend(Uri address, byte[] value)
        {
            if (next == _open.Count)
            {
                _open.Add(connect(address, value));
            }

            return new Lent(_open[next++]);
        }
    }

    public void Dispose() => _open.ForEach(connection => connection.Dispose());

    private sealed class Lent(IBenchConnection kept) : IBenchConnection
    {
        public ValueTask<string?> PutAsync(int key, CancellationToken cancellation) => kept.PutAsync(key, cancellation);

        public ValueTask<string?> GetAsync(int key, CancellationToken cancellation) => kept.GetAsync(key, cancellation);

        public void Dispose()
        {
        }
    }
}
