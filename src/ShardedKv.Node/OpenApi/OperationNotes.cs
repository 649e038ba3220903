using ShardedKv.Core.Requests;

namespace ShardedKv.Node.OpenApi;

/// <summary>Describes the operations on one key. One without a note here is described from its declaration.</summary>
internal static class OperationNotes
{
    private static readonly Dictionary<RequestType, Note> Notes = new()
    {
        [RequestTypes.Get] = new("Reads a value."),
        [RequestTypes.Put] = new("Stores a value, with at most one condition."),
        [RequestTypes.Delete] = new("Removes a key, with at most one condition."),
        [RequestTypes.Append] = new(
            "Appends bytes to a value.", "appends the body to the value.", "The bytes to append, if they are UTF-8."),
        [RequestTypes.Overwrite] = new(
            "Sets a value and keeps the key's TTL.", "sets the value to the body and keeps the key's TTL."),
        [RequestTypes.Increment] = new(
            "Adds a number to a value and returns the sum. An absent key counts as 0.", "adds the number in the body."),
        [RequestTypes.Expire] = new(
            "Sets a key's TTL without changing its value.", "sets the key's time to live (TTL)."),
        [RequestTypes.PutHash] = new(
            "Stores the decimal FNV-1a hash (32 bits) of the previous value and these bytes, "
            + "and returns the previous value.",
            "stores the FNV-1a hash of the value and the body.",
            "The bytes to hash after the previous value, if they are UTF-8."),
    };

    /// <summary>A sentence for each value of the parameter <c>op</c>.</summary>
    public static string OfPosted =>
        string.Join(' ', KeyOperations.Posted.Select(type => $"`{type.Name}` {Of(type).Posted}"));

    public static Note Of(RequestType type)
    {
        if (Notes.TryGetValue(type, out var note))
        {
            return note;
        }

        var result = type.Gives switch
        {
            ReplyShape.Revision => "the new revision",
            ReplyShape.Value => "its value",
            ReplyShape.PreviousValue => "its previous value",
            ReplyShape.Number => "a number",
            _ => throw new ArgumentException($"A {type.Name} request is not an operation on one key.", nameof(type)),
        };
        var verb = type.Access == Access.Read ? "reads" : type.Has(RequestTraits.StoresNothing) ? "deletes" : "changes";
        var effect = $"{verb} the key and returns {result}.";
        return new Note(char.ToUpperInvariant(effect[0]) + effect[1..], effect);
    }

    /// <param name="InList">What it does in a batch or transaction.</param>
    /// <param name="Posted">Follows its name; null if it has an HTTP method of its own.</param>
    /// <param name="Value">Describes its member <c>value</c>; null if that is simply the key's value.</param>
    internal sealed record Note(string InList, string? Posted = null, string? Value = null);
}
