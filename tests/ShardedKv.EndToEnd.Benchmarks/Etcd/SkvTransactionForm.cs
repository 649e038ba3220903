using System.Text;
using ShardedKv.EndToEnd.Benchmarks.Raw;

namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>A get is a transaction that writes both keys of a pair if the first one is there; a put writes them without asking.</summary>
internal sealed class SkvTransactionForm : IRequestForm
{
    private readonly KeyPairs _pairs;
    private readonly byte[] _fill;
    private readonly byte[] _transaction;
    private readonly KeyPairs.Places _fillPlaces;
    private readonly KeyPairs.Places _transactionPlaces;

    /// <param name="value">A text that JSON takes as it is.</param>
    public SkvTransactionForm(Uri address, KeyPairs pairs, string value)
    {
        var (first, second) = (Encoding.ASCII.GetString(pairs[0].First), Encoding.ASCII.GetString(pairs[0].Second));
        var then = $$"""
            "then":[{"op":"put","key":"{{first}}","value":"{{value}}"},{"op":"put","key":"{{second}}","value":"{{value}}"}]}
            """;
        _pairs = pairs;
        _fill = Request("{" + then);
        _fillPlaces = pairs.Find(_fill);
        _transaction = Request($$"""{"if":[{"key":"{{first}}","ifPresent":true}],""" + then);
        _transactionPlaces = pairs.Find(_transaction);

        byte[] Request(string body) => HttpRequestText.Of("POST", address, "/v1/transaction", Encoding.ASCII.GetBytes(body));
    }

    /// <inheritdoc />
    public ReadOnlyMemory<byte> Put(int key) => With(_fill, _fillPlaces, key);

    /// <inheritdoc />
    public ReadOnlyMemory<byte> Get(int key) => With(_transaction, _transactionPlaces, key);

    /// <inheritdoc />
    public bool HasValue(in HttpResponse response) => response.Body.Span.StartsWith("{\"held\":true,"u8);

    private byte[] With(byte[] request, KeyPairs.Places places, int key)
    {
        _pairs.Write(key, places, request);
        return request;
    }
}
