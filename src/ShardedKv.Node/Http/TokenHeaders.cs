using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Routes;

namespace ShardedKv.Node.Http;

/// <summary>Reads and writes tokens in headers, also in the forms of <see cref="ShortTokens"/>.</summary>
internal static class TokenHeaders
{
    /// <summary>Returns a request's header, joined with the headers that continue it.</summary>
    public static StringValues Read(IHeaderDictionary request, string name)
    {
        var token = request[name];
        for (var number = 2; token.Count == 1 && number <= ShortTokens.PiecesMax; number++)
        {
            if (request[ShortTokens.HeaderOfPiece(name, number)] is not { Count: > 0 } piece)
            {
                break;
            }

            token = token.ToString() + piece.ToString();
        }

        return token;
    }

    /// <param name="all">The request's token, combined with what the request saw.</param>
    /// <param name="reply">Has what the request saw. One that names many shards is always answered in JSON.</param>
    /// <returns>A token for the body of the response, or null.</returns>
    public static string? Write(IHeaderDictionary request, IHeaderDictionary response, SessionToken all, KvReply reply)
    {
        var token = all;
        if (all.ToText().Length > ShortTokens.ResponseCharactersMax && PrefersShort(request))
        {
            token = (reply as Watched)?.Next ?? reply.SeenInShards ?? SessionToken.Empty.With(reply.Mark);
            if (token.ToText().Length > ShortTokens.ResponseCharactersMax)
            {
                response[ShortTokens.Applied] = ShortTokens.InBody;
                return token.ToText();
            }

            response[ShortTokens.Applied] = ShortTokens.Preference;
        }

        if (!token.IsEmpty)
        {
            response[StoreHeaders.SessionToken] = token.ToText();
        }

        return null;
    }

    private static bool PrefersShort(IHeaderDictionary request) => request
        .GetCommaSeparatedValues(ShortTokens.Prefer).Contains(ShortTokens.Preference, StringComparer.OrdinalIgnoreCase);
}
