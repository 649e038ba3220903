using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;
using ShardedKv.Core.Requests;
using ShardedKv.Node.OpenApi;

namespace ShardedKv.Node.Tests.Http.OpenApi;

/// <summary>A change to the HTTP API is reviewed as a change to the approved copy of its document.</summary>
public sealed class OpenApiApprovalTests
{
    private const string Renewal =
        "OPENAPI_REWRITE=1 dotnet test tests/ShardedKv.Node.Tests --filter OpenApiApprovalTests";

    [Fact]
    public void The_document_is_the_approved_one()
    {
        var generated = Encoding.UTF8.GetString(OpenApiText.Utf8.Span);
        if (Environment.GetEnvironmentVariable("OPENAPI_REWRITE") == "1")
        {
            File.WriteAllText(ApprovedPath(), generated);
        }

        Assert.True(
            generated == File.ReadAllText(ApprovedPath()).ReplaceLineEndings("\n"),
            $"The OpenAPI document has changed. Run '{Renewal}' and review the difference.");
    }

    [Fact]
    public void Every_member_of_a_document_has_a_description()
    {
        var undescribed =
            from schema in OpenApiDocument.Root["components"]!["schemas"]!.AsObject()
            from member in schema.Value!["properties"] as JsonObject ?? []
            where (member.Value!["description"] ?? OpenApiDocument.Update(member.Value)["description"]) is null
            select $"{schema.Key}.{member.Key}";

        Assert.Empty(undescribed);
    }

    [Fact]
    public void A_new_operation_is_described_from_its_declaration()
    {
        var swap = RequestTypes.PutHash with { Name = "swap", VerbHelp = null };

        var note = OperationNotes.Of(swap);

        Assert.Equal("Changes the key and returns its previous value.", note.InList);
        Assert.Equal("changes the key and returns its previous value.", note.Posted);
    }

    private static string ApprovedPath([CallerFilePath] string source = "") =>
        Path.Combine(Path.GetDirectoryName(source)!, "openapi.approved.json");
}
