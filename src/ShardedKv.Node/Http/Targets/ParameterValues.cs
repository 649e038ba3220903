using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http.Targets;

/// <summary>Checks the value of one query parameter. Integers and lists of words are checked against the form that the
/// route declares, so a new parameter of these kinds needs no code here.</summary>
internal static class ParameterValues
{
    /// <param name="value">Its percent encoding is already decoded.</param>
    /// <returns>Null if the value is valid.</returns>
    public static Problem? Add(ref RequestQuery query, HttpRoute route, Parameter parameter, byte[] value)
    {
        switch (parameter.Name)
        {
            case QueryNames.Timeout:
                query = query with { Timeout = DurationText.Read(value) };
                return DurationText.IsTimeout(query.Timeout) ? null : RequestProblems.MalformedTimeout;
            case QueryNames.MaxStaleness:
                query = query with { StalenessMax = DurationText.Read(value) };
                var isBound = query.StalenessMax is { } max && ReadTier.BoundedTier.IsBound(max);
                return isBound ? null : RequestProblems.MalformedStaleness;
            case QueryNames.ExpiresAfter:
                var after = DurationText.Read(value);
                query = query with { ExpiresAfter = new ExpiryChoice(after) };
                var isExpiry = after is { } time ? ExpiryBounds.Hold(time) : value.AsSpan().SequenceEqual("never"u8);
                return isExpiry ? null : ReplyProblems.MalformedExpiry;
            case QueryNames.Offset when route.Resource == Resource.Kv:
                query = query with { Offset = IntegerOf(parameter.Form, value) };
                return query.Offset is null ? RequestProblems.MalformedOffset : null;
            case QueryNames.IfValue:
                query = query with { IfValue = FromBase64(value) };
                return query.IfValue is null ? RequestProblems.MalformedIfValue : null;
            case QueryNames.Key64 when route.Resource == Resource.Kv:
                query = query with { Key = FromBase64(value) };
                return query.Key is null ? RequestProblems.MalformedKey64 : null;
            case QueryNames.Op:
                query = query with { Op = Encoding.UTF8.GetString(value) };
                return null;
            case QueryNames.Read when QueryReader.KindOf(route) != QueryKind.Controller:
                query = query with { Read = Encoding.UTF8.GetString(value) };
                return null;
            case QueryNames.Key or QueryNames.Prefix or QueryNames.From or QueryNames.To or QueryNames.After
                when !TakesText(route):
                return AddKey(ref query, route, parameter.Name, value);
            case QueryNames.Key64 or QueryNames.Prefix64 or QueryNames.From64 or QueryNames.To64 or QueryNames.After64:
                return FromBase64(value) is { } bytes
                    ? AddKey(ref query, route, parameter.Name[..^2], bytes)
                    : RequestProblems.MalformedBase64(parameter.Name);
            case QueryNames.Cut when query[QueryNames.Cut] is not null:
                return Invalid(route, parameter);
            default:
                var other = Read(route, parameter, value);
                query = other is null ? query : query.With(parameter.Name, other);
                return other is null ? Invalid(route, parameter) : null;
        }
    }

    private static Problem? AddKey(ref RequestQuery query, HttpRoute route, string name, byte[] bytes)
    {
        // An empty bound is no bound. But a client that has lost the text of its key does not want to watch all keys.
        if (bytes.Length == 0)
        {
            return (route.Resource, name) is (Resource.Watch, QueryNames.Key) ? RequestProblems.EmptyWatchedKey : null;
        }

        if (!Key.TryOf(bytes, out var key))
        {
            return RequestProblems.KeyTooLong(Key.BytesMax);
        }

        query = query.With(name, key);
        return null;
    }

    /// <returns>Null if the value is invalid.</returns>
    private static object? Read(HttpRoute route, Parameter parameter, byte[] value)
    {
        var text = Encoding.UTF8.GetString(value);
        return parameter switch
        {
            { Name: QueryNames.Cut } => CutPlace.Parse(text),
            { Name: QueryNames.Since } => SessionToken.TryParse(text, out var since) ? since : null,

            // Unlike other integers, this one may have a sign.
            { Name: QueryNames.Number } =>
                Utf8Parser.TryParse(value, out long number, out var used) && used == value.Length && number >= 0
                    ? number
                    : null,
            { Form.Type: "integer" } => IntegerOf(parameter.Form, value),
            { Form.Words: { IsEmpty: false } words } => words.Contains(text) ? text : null,
            _ when TakesText(route) => value.Length <= DataParameters.TextBytesMax && Utf8.IsValid(value) ? text : null,
            _ => text,
        };
    }

    private static Problem Invalid(HttpRoute route, Parameter parameter) => parameter.Name switch
    {
        QueryNames.AsIs => new(ProblemTypes.UnknownAsIs, "The parameter as-is must be true or false."),
        QueryNames.Content when route.Resource == Resource.Watch => RequestProblems.UnknownWatchContent,
        QueryNames.Content => RequestProblems.UnknownContent,
        QueryNames.Cut => Malformed("The parameter cut must be given once, as POST /v1/cuts returned it."),
        QueryNames.Full => new(ProblemTypes.UnknownFull, "The parameter full must be true or false."),
        QueryNames.Limit when route.Resource == Resource.Scan => RequestProblems.MalformedLimit,
        QueryNames.Number => ControllerProblems.MalformedNumber,
        QueryNames.Order => RequestProblems.UnknownOrder,
        QueryNames.Read => ControllerProblems.UnknownRead,
        QueryNames.Since => RequestProblems.MalformedSince,
        var name when parameter.Form is { Type: "integer" } form =>
            Malformed($"{name} must be an integer from {form.Minimum ?? 0} to {form.Maximum ?? long.MaxValue}."),
        var name when parameter.Form.Words is { IsEmpty: false } words =>
            new(ProblemTypes.UnknownChoice, $"{name} must be one of {string.Join(", ", words)}."),
        var name => Malformed($"{name} must be UTF-8 of at most {DataParameters.TextBytesMax} bytes."),
    };

    private static bool TakesText(HttpRoute route) => route.Resource is Resource.Journal or Resource.Repair;

    private static Problem Malformed(string detail) => new(ProblemTypes.Malformed, detail);

    private static long? IntegerOf(ValueForm form, byte[] value) =>
        long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number >= (form.Minimum ?? 0) && number <= (form.Maximum ?? long.MaxValue)
            ? number
            : null;

    private static byte[]? FromBase64(byte[] value) =>
        Base64Url.IsValid(value) ? Base64Url.DecodeFromUtf8(value) : null;
}
