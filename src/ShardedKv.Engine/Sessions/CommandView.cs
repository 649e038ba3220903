using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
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
        Guid session = default;
        var openedAt = 0L;
        var sequence = 0L;
        var lowWater = 0L;
        var after = 0L;
        RequestDigest? digest = null;
        SessionId? name = null;
        Guid? writer = null;
        var check = TokenCheck.Trusted;
        ReadOnlyMemory<byte> request = default;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    session = reader.ReadId(type);
                    break;
                case 2:
                    openedAt = reader.ReadNumber(type);
                    break;
                case 3:
                    sequence = reader.ReadNumber(type);
                    break;
                case 4:
                    lowWater = reader.ReadNumber(type);
                    break;
                case 5:
                    request = reader.ReadBytes(type);
                    break;
                case CommandCodec.DigestField:
                    digest = new RequestDigest(reader.ReadId(type));
                    break;
                case CommandCodec.NameField:
                    name = new SessionId(reader.ReadId(type));
                    break;
                case CommandCodec.TokenCheckField:
                    check = (TokenCheck)reader.ReadNumber(type);
                    break;
                case CommandCodec.AfterField:
                    after = reader.ReadNumber(type);
                    break;
                case CommandCodec.WriterField:
                    writer = reader.ReadId(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        var key = new SessionKey(new LogTime(openedAt), new SessionId(session));
        return new CommandView(key, sequence, lowWater, digest, name, RequestView.Of(request))
        {
            TokenCheck = check,
            After = after,
            Writer = writer,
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
