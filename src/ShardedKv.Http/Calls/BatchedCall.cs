using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Http.Json;

namespace ShardedKv.Http.Calls;

/// <summary>One of the independent calls in the body of <c>POST /v1/calls</c>, which is a Protocol Buffers message
/// with a call in each field 1.</summary>
/// <param name="Request">One that <see cref="Fits"/>. Null if the call is of a kind that this version does not know.
/// </param>
/// <param name="IdempotencyKey">As in the header; null if there is none.</param>
/// <param name="WriteNumber">As in the header; null if there is none.</param>
/// <param name="Timeout">Null for the node's default.</param>
internal readonly record struct BatchedCall(
    KvRequest? Request, string? IdempotencyKey, string? WriteNumber, TimeSpan? Timeout)
{
    public const string MediaType = "application/x-protobuf";
    public const int CallsMax = 128;

    /// <summary>Of a key, and of a value in either direction. A longer one gains little from sharing a request.
    /// </summary>
    public const int ItemBytesMax = 4 * 1024;

    public const int BodyBytesMax = 256 * 1024;

    /// <summary>A call's kind is its place in this list, counted from 1. New kinds go at the end.</summary>
    private static readonly (RequestType Type, ReadTier? Tier)[] Kinds =
    [
        (RequestTypes.Get, ReadTier.Linearizable),
        (RequestTypes.Get, ReadTier.Lease),
        (RequestTypes.Get, ReadTier.Eventual),
        (RequestTypes.Put, null),
        (RequestTypes.Delete, null),
    ];

    private long ExpiresAfter => ContractJson.MillisecondsOf(Request!.Operands.ExpiresAfter) ?? 0;

    private long TimeoutMilliseconds => (long)Timeout.GetValueOrDefault().TotalMilliseconds;

    /// <summary>A get has its turn in place of a value. A node that knows no turns has it sent again by itself.
    /// </summary>
    private ReadOnlyMemory<byte> Value =>
        Request!.Turn is { } turn ? Encoding.ASCII.GetBytes(turn.ToText()) : Request.Operands.Value;

    private int Size => WireWriter.SizeOfNumber(KindOf(Request!))
        + WireWriter.SizeOfBytes(Request!.Key.Memory.Length) + WireWriter.SizeOfBytes(Value.Length)
        + WireWriter.SizeOfNumber(ExpiresAfter) + WireWriter.SizeOfBytes(IdempotencyKey?.Length ?? 0)
        + WireWriter.SizeOfBytes(WriteNumber?.Length ?? 0) + WireWriter.SizeOfNumber(TimeoutMilliseconds);

    public static bool Fits(KvRequest request) => KindOf(request) != 0 && request.Holding is null
        && request.Key.Memory.Length is > 0 and <= ItemBytesMax && request.Operands.Value.Length <= ItemBytesMax
        && (request.Operands.ExpiresAfter is not { } after || ExpiryBounds.Hold(after));

    /// <summary>Encodes a call whose texts are in ASCII. A body is the calls' bytes, one after the other.</summary>
    public byte[] Encode()
    {
        var size = Size;
        var bytes = new byte[WireWriter.SizeOfMessage(size)];
        var writer = new WireWriter(bytes);
        writer.Message(1, size);
        writer.Number(1, KindOf(Request!));
        writer.Bytes(2, Request!.Key.Span);
        writer.Bytes(3, Value.Span);
        writer.Number(4, ExpiresAfter);
        writer.Bytes(5, Encoding.ASCII.GetBytes(IdempotencyKey ?? ""));
        writer.Bytes(6, Encoding.ASCII.GetBytes(WriteNumber ?? ""));
        writer.Number(7, TimeoutMilliseconds);
        return bytes;
    }

    /// <summary>Keys and values are slices of the body.</summary>
    /// <exception cref="CoreFormatException">The body is malformed, or has too many calls or none.</exception>
    public static List<BatchedCall> ReadAll(ReadOnlyMemory<byte> body)
    {
        List<BatchedCall> calls = [];
        var reader = new WireReader(body);
        while (reader.TryReadTag(out var field, out var type))
        {
            calls.Add(field == 1 && calls.Count < CallsMax
                ? Read(reader.ReadBytes(type))
                : throw new CoreFormatException($"it must have up to {CallsMax} calls, and nothing else"));
        }

        return calls.Count > 0 ? calls : throw new CoreFormatException("it has no calls");
    }

    private static BatchedCall Read(ReadOnlyMemory<byte> bytes)
    {
        var (kind, expiresAfter, timeout, isKnown) = (0L, 0L, 0L, true);
        ReadOnlyMemory<byte> key = default, value = default;
        string? id = null, number = null;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    kind = reader.ReadNumber(type);
                    break;
                case 2:
                    key = reader.ReadBytes(type);
                    break;
                case 3:
                    value = reader.ReadBytes(type);
                    break;
                case 4:
                    expiresAfter = reader.ReadNumber(type);
                    break;
                case 5:
                    id = Encoding.Latin1.GetString(reader.ReadBytes(type).Span);
                    break;
                case 6:
                    number = Encoding.Latin1.GetString(reader.ReadBytes(type).Span);
                    break;
                case 7:
                    timeout = reader.ReadNumber(type);
                    break;
                default:
                    // It may be a condition, without which the call would do something else.
                    reader.Skip(type);
                    isKnown = false;
                    break;
            }
        }

        var request = isKnown && IsDuration(expiresAfter) && IsDuration(timeout) && Key.TryOf(key, out var name)
            ? RequestOf(kind, name, value, DurationOf(expiresAfter))
            : null;
        return request is not null && Fits(request) ? new(request, id, number, DurationOf(timeout)) : default;
    }

    private static bool IsDuration(long milliseconds) =>
        milliseconds >= 0 && milliseconds <= ExpiryBounds.Max.TotalMilliseconds;

    private static TimeSpan? DurationOf(long milliseconds) =>
        milliseconds == 0 ? null : TimeSpan.FromMilliseconds(milliseconds);

    private static KvRequest? RequestOf(long kind, Key key, ReadOnlyMemory<byte> value, TimeSpan? expiresAfter)
    {
        if (kind < 1 || kind > Kinds.Length)
        {
            return null;
        }

        var (type, tier) = Kinds[kind - 1];
        var turn = tier is null ? null : ReadTurn.Parse(Encoding.ASCII.GetString(value.Span));
        return (!value.IsEmpty && turn is null && !type.Has(OperandKinds.Value))
            || (expiresAfter is not null && !type.Has(OperandKinds.Expiry)) ? null
            : tier is not null ? new Get(key) { Tier = tier }.WithTurn(turn)
            : type.Create!(key, new Operands(value, ExpiresAfter: expiresAfter));
    }

    /// <returns>0 if it is of none of the kinds.</returns>
    private static int KindOf(KvRequest request) => Array.IndexOf(Kinds, (request.Type, request.ReadAt)) + 1;
}
