using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Raw;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>Waits for the one lock that there is and releases it at once; a put is both.</summary>
internal sealed class SkvLockClient(Uri address, int number) : IBenchConnection
{
    private readonly RawBenchConnection _connection = new(address, new Form(address, number));

    /// <inheritdoc />
    public async ValueTask<string?> PutAsync(int key, CancellationToken cancellation) =>
        await _connection.GetAsync(key, cancellation) ?? await _connection.PutAsync(key, cancellation);

    /// <inheritdoc />
    public ValueTask<string?> GetAsync(int key, CancellationToken cancellation) => throw new NotSupportedException();

    /// <inheritdoc />
    public void Dispose() => _connection.Dispose();

    /// <summary>A get acquires, a put releases.</summary>
    private sealed class Form(Uri address, int number) : IRequestForm
    {
        private readonly byte[] _acquire = Request(address, "acquire", number);
        private readonly byte[] _release = Request(address, "release", number);

        /// <inheritdoc />
        public ReadOnlyMemory<byte> Put(int key) => _release;

        /// <inheritdoc />
        public ReadOnlyMemory<byte> Get(int key) => _acquire;

        /// <inheritdoc />
        public bool HasValue(in HttpResponse response) => response.Body.Span.StartsWith("{\"held\":true,"u8);

        private static byte[] Request(Uri address, string op, int number) =>
            HttpRequestText.Of("POST", address, "/v1/lock", System.Text.Encoding.ASCII.GetBytes($$"""{"op":"{{op}}","lock":"bench","holder":"client {{number}}"}"""));
    }
}
