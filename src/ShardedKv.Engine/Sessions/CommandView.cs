using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Sessions;

/// <summary>Exposes an encoded command as slices of its bytes, so that the apply path need not allocate a command
/// object.</summary>
internal readonly struct CommandView(
    SessionKey session, long sequence, long lowWater, RequestDigest? digest, SessionId? name, RequestView request)
{
    public SessionKey Session { get; } = session;

    public long Sequence { get; } = sequence;

    public long LowWater { get; } = lowWater;

    /// <summary>As <see cref="SessionStamp.Digest"/>.</summary>
    public RequestDigest? Digest { get; } = digest;

    /// <summary>As <see cref="SessionStamp.Name"/>.</summary>
    public SessionId? Name { get; } = name;

    public RequestView Request { get; } = request;

    public TokenCheck TokenCheck { get; init; }

    /// <summary>As <see cref="Command.After"/>.</summary>
    public long After { get; init; }

    /// <summary>As <see cref="Command.Writer"/>.</summary>
    public Guid? Writer { get; init; }

    public bool IsRevocation => Writer == Session.Session.Value;

    public static CommandView Of(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var key = new SessionKey(new LogTime(fields.Number(2)), new SessionId(fields.Id(1) ?? default));
        RequestDigest? digest = fields.Id(CommandCodec.DigestField) is { } hash ? new RequestDigest(hash) : null;
        SessionId? name = fields.Id(CommandCodec.NameField) is { } id ? new SessionId(id) : null;
        var (sequence, lowWater, request) = (fields.Number(3), fields.Number(4), RequestView.Of(fields.Bytes(5)));
        return new CommandView(key, sequence, lowWater, digest, name, request)
        {
            TokenCheck = (TokenCheck)fields.Number(CommandCodec.TokenCheckField),
            After = fields.Number(CommandCodec.AfterField),
            Writer = fields.Id(CommandCodec.WriterField),
        };
    }

    public Command ToCommand() =>
        new(
            new SessionStamp(Session.Session, Session.OpenedAt, Sequence, LowWater) { Digest = Digest, Name = Name },
            Request.ToRequest())
        {
            TokenCheck = TokenCheck,
            After = After,
            Writer = Writer,
        };
}
