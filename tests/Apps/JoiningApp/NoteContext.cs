using Microsoft.EntityFrameworkCore;

namespace AspireElection.JoiningApp;

internal sealed class NoteContext(DbContextOptions<NoteContext> options) : DbContext(options)
{
    public DbSet<Note> Notes => Set<Note>();
}

internal sealed record Note(string Id);
