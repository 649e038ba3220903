using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Http.Json;

/// <summary>Converts lock requests and their replies to and from JSON.</summary>
internal static class LockJson
{
    /// <summary>Room for the longest name with every character escaped, and for a holder.</summary>
    public const int TextBytesMax = 64 * 1024;

    private const string Form =
        "a lock request must be an object such as {\"op\":\"acquire\",\"lock\":\"backup\",\"holder\":\"job 17\"}";

    private const string BreakForm = "the request must be an object such as {\"token\":\"12@nightly\"}";

    private static readonly Op[] Ops =
    [
        new("acquire", RequestTypes.AcquireLock, (name, with, waits) =>
            new AcquireLock(name, with.Holder, with.ExpiresAfter!.Value) { Waits = waits }),
        new("renew", RequestTypes.RenewLock, (name, with, _) =>
            new RenewLock(name, with.Holder, with.ExpiresAfter!.Value)),
        new("release", RequestTypes.ReleaseLock, (name, with, _) => new ReleaseLock(name, with.Holder)),
        new("get", RequestTypes.GetLock, (name, _, _) => new GetLock(name)),
    ];

    private static string OpNames => Listed(Ops.Select(op => op.Name));

    /// <exception cref="FormatException">The text is not a valid lock request. The message says why.</exception>
    public static KvRequest Read(ReadOnlyMemory<byte> text) => JsonFields.Read(text, Form, static root =>
    {
        var fields = new JsonFields(root, "Request", 1);
        fields.MustBeObject();
        var given = fields.Text("op") ?? throw fields.Wrong($"has no op; the valid ops are {OpNames}");
        var op = Array.Find(Ops, op => op.Name == given)
            ?? throw fields.Wrong($"has the unknown op '{Excerpt(given)}'; the valid ops are {OpNames}");

        var document = op.Reader.Read(fields);
        var name = fields.KeyOf(BytesJson.Join(document.Lock, document.Lock64)
            ?? throw fields.Wrong("has no lock; set it to the lock's name"));
        if (op.Type.Has(OperandKinds.Holder) && string.IsNullOrEmpty(document.Holder))
        {
            throw fields.Wrong("has no holder; set it to a string that no other client of the lock uses");
        }

        var operands = new Operands(
            ExpiresAfter: JsonFields.ExpiryOf(document.ExpiresAfterMs) ?? KvStoreLocks.Usual,
            Holder: document.Holder is { } holder ? LockHolder.FromText(holder) : default);
        var request = op.Create(name, operands, document.Wait ?? true);
        return request is AcquireLock acquire ? acquire with { Label = document.Holder } : request;
    });

    /// <exception cref="FormatException">The text is not a valid request. The message says why.</exception>
    public static KvRequest ReadBreak(ReadOnlyMemory<byte> text) => JsonFields.Read(text, BreakForm, static root =>
    {
        var fields = new JsonFields(root, "The request", null);
        fields.MustBeObject();
        string[] names = ["token", "now"];
        foreach (var unknown in root.EnumerateObject().Where(field => !names.Contains(field.Name)))
        {
            throw fields.Unknown(unknown, "it", names);
        }

        return LockToken.TryParse(fields.Text("token"), out var token)
            ? new BreakLock(token.Lock, token.Number) { AtOnce = fields.Flag("now") ?? false }
            : throw fields.Wrong("has no valid token; set it to the holder's token, such as 12@nightly");
    });

    public static byte[] WriteBreak(BreakLock request) => ContractJson.Write(
        new() { Token = new LockToken(request.Key, request.Number).ToString(), Now = request.AtOnce },
        ContractJson.Types.BreakLockDocument);

    /// <exception cref="ArgumentException">It is not a lock request that HTTP has.</exception>
    public static byte[] Write(KvRequest request)
    {
        var isTry = request.Type == RequestTypes.TryLock;
        var type = isTry ? RequestTypes.AcquireLock : request.Type;
        var document = new LockRequestDocument
        {
            Op = Array.Find(Ops, op => op.Type == type)?.Name
                ?? throw new ArgumentException($"A {request.GetType().Name} is not a lock request.", nameof(request)),
            Lock64 = new Base64Bytes(request.Key.Memory),
            Holder = type.Has(OperandKinds.Holder) ? request.Operands.Holder.ToString() : null,
            ExpiresAfterMs = ContractJson.MillisecondsOf(request.Operands.ExpiresAfter),
            Wait = isTry ? false : null,
        };
        return ContractJson.Write(document, ContractJson.Types.LockRequestDocument);
    }

    /// <returns>Null if the reply is not one of a lock's own, but a failure.</returns>
    public static ReadOnlyMemory<byte>? Write(KvReply reply) => Write(reply, isBroken: null);

    /// <inheritdoc cref="Write(KvReply)"/>
    public static ReadOnlyMemory<byte>? WriteBreakReply(KvReply reply) => Write(reply, reply is not LockLost);

    private static ReadOnlyMemory<byte>? Write(KvReply reply, bool? isBroken)
    {
        LockAnswerDocument? document = reply switch
        {
            LockHeld held => new()
            {
                Held = true,
                Token = held.Token.ToString(),
                ExpiresInMs = (long)held.ExpiresIn.TotalMilliseconds,
            },
            LockTaken taken => new()
            {
                Ahead = taken.Ahead,
                By = taken.By.ToString(),
                ExpiresInMs = (long)taken.ExpiresIn.TotalMilliseconds,
            },
            LockReleased => new() { Released = true },
            LockLost or NotFound => new(),
            _ => null,
        };
        document?.Broken = isBroken;
        return document is null
            ? default(ReadOnlyMemory<byte>?)
            : ContractJson.Line(document, ContractJson.Types.LockAnswerDocument);
    }

    /// <returns>Null if the text is not a response to a lock request.</returns>
    public static KvReply? ReadReply(KvRequest request, ReadOnlyMemory<byte> text) =>
        ContractJson.TryRead(text, ContractJson.Types.LockAnswerDocument, KvReply? (answer) => answer switch
        {
            { Held: true, ExpiresInMs: { } left } =>
                new LockHeld(TokenOf(answer.Token), TimeSpan.FromMilliseconds(left)),
            { Held: false, Ahead: { } ahead, ExpiresInMs: { } left } =>
                new LockTaken(TokenOf(answer.By), ahead, TimeSpan.FromMilliseconds(left)),
            { Held: false, Released: true } => new LockReleased(),
            { Held: false, Ahead: null } => request.IsWrite ? new LockLost() : new NotFound(),
            _ => null,
        });

    private static LockToken TokenOf(string? text) => LockToken.TryParse(text, out var token)
        ? token
        : throw new FormatException("The lock token in the response is invalid.");

    /// <param name="Create">Makes the request from the lock's name, the operands, and whether to wait.</param>
    private sealed record Op(string Name, RequestType Type, Func<Key, Operands, bool, KvRequest> Create)
    {
        public DocumentReader<LockRequestDocument> Reader => field ??= new(
            ContractJson.Types.LockRequestDocument,
            Name,
            ContractJson.Types.LockRequestDocument.Properties.Where(member => member.Name == "wait"
                ? Type.Has(RequestTraits.Waits)
                : Type.Takes.HasFlag(FieldAttribute.Of(member)!.Operand)));
    }
}
